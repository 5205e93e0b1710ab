# The WebGraph MIBs and Webio-ANx-MIB. Each model has its own subtree, and one of three marks for an invalid value.
name: W&T Web-Thermometer
values:
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.1.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.1.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.2.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.2.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.3.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.3.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.6.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.6.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.7.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.7.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.8.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.8.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.17.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.17.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.18.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.18.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.23.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.23.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.38.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.38.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.39.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.39.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.40.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.40.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.43.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.43.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Probe *
    name_at: 1.3.6.1.4.1.5040.1.2.44.3.2.1.1.1.*
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.44.1.4.1.1.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Temperature
    name_at: 1.3.6.1.4.1.5040.1.2.9.3.2.1.1.1.1
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.9.1.4.1.1.1
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Humidity
    name_at: 1.3.6.1.4.1.5040.1.2.9.3.2.1.1.1.2
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.9.1.4.1.1.2
      quantity: humidity
      unit: "%"
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Temperature
    name_at: 1.3.6.1.4.1.5040.1.2.16.3.2.1.1.1.1
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.16.1.4.1.1.1
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Humidity
    name_at: 1.3.6.1.4.1.5040.1.2.16.3.2.1.1.1.2
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.16.1.4.1.1.2
      quantity: humidity
      unit: "%"
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Temperature
    name_at: 1.3.6.1.4.1.5040.1.2.37.3.2.1.1.1.1
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.37.1.4.1.1.1
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Humidity
    name_at: 1.3.6.1.4.1.5040.1.2.37.3.2.1.1.1.2
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.37.1.4.1.1.2
      quantity: humidity
      unit: "%"
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Temperature
    name_at: 1.3.6.1.4.1.5040.1.2.42.3.2.1.1.1.1
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.42.1.4.1.1.1
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
  - name: Humidity
    name_at: 1.3.6.1.4.1.5040.1.2.42.3.2.1.1.1.2
    entry:
      oid: 1.3.6.1.4.1.5040.1.2.42.1.4.1.1.2
      quantity: humidity
      unit: "%"
      scale: 0.1
      invalid: [32767, 327670, 2147483647]
