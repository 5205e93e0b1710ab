# Sentry3-MIB and Sentry4-MIB.
name: Server Technology Sentry
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.1718.3.2.5.1.3.*
    entry:
      oid: 1.3.6.1.4.1.1718.3.2.5.1.6.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.1718.3.2.5.1.13.*
      units: { "0": Cel, "1": "[degF]" }
      scale: 0.1
      invalid: [-1]
      status: { 1.3.6.1.4.1.1718.3.2.5.1.5.*: [0, 3, 4] }
  # The MIB says that an agent without the object for the unit uses °C.
  - name: Temperature *
    name_at: 1.3.6.1.4.1.1718.3.2.5.1.3.*
    entry:
      oid: 1.3.6.1.4.1.1718.3.2.5.1.6.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      invalid: [-1]
      status: { 1.3.6.1.4.1.1718.3.2.5.1.5.*: [0, 3, 4] }
  - name: Humidity *
    name_at: 1.3.6.1.4.1.1718.3.2.5.1.3.*
    entry:
      oid: 1.3.6.1.4.1.1718.3.2.5.1.10.*
      quantity: humidity
      unit: "%"
      invalid: [-1]
      status: { 1.3.6.1.4.1.1718.3.2.5.1.9.*: [0, 3, 4] }
  - name: Temperature *
    name_at: 1.3.6.1.4.1.1718.4.1.9.2.1.3.*
    entry:
      oid: 1.3.6.1.4.1.1718.4.1.9.3.1.1.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.1718.4.1.9.1.10.0
      units: { "0": Cel, "1": "[degF]" }
      scale: 0.1
      invalid: [-410]
      status: { 1.3.6.1.4.1.1718.4.1.9.3.1.2.*: [0, 14, 15, 16, 17, 18, 19, 20] }
  - name: Humidity *
    name_at: 1.3.6.1.4.1.1718.4.1.10.2.1.3.*
    entry:
      oid: 1.3.6.1.4.1.1718.4.1.10.3.1.1.*
      quantity: humidity
      unit: "%"
      invalid: [-1]
      status: { 1.3.6.1.4.1.1718.4.1.10.3.1.2.*: [0, 14, 15, 16, 17, 18, 19, 20] }
  - name: Current of feed *
    name_at: 1.3.6.1.4.1.1718.3.2.2.1.3.*
    entry:
      oid: 1.3.6.1.4.1.1718.3.2.2.1.7.*
      quantity: current
      unit: A
      scale: 0.01
      invalid: [-1]
      status: { 1.3.6.1.4.1.1718.3.2.2.1.6.*: [0, 1, 3, 4, 5] }
