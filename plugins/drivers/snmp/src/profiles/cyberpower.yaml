# CPS-MIB. There is no status, so a 0 may be a missing probe.
name: CyberPower
values:
  - name: Battery temperature
    entry: { oid: 1.3.6.1.4.1.3808.1.1.1.2.2.3.0, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Probe
    name_at: 1.3.6.1.4.1.3808.1.1.4.1.1.0
    entry: { oid: 1.3.6.1.4.1.3808.1.1.4.2.6.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [0] }
  - name: Probe in °F
    name_at: 1.3.6.1.4.1.3808.1.1.4.1.1.0
    entry: { oid: 1.3.6.1.4.1.3808.1.1.4.2.1.0, quantity: temperature, unit: "[degF]", scale: 0.1, invalid: [0] }
  - name: Probe humidity
    name_at: 1.3.6.1.4.1.3808.1.1.4.1.1.0
    entry: { oid: 1.3.6.1.4.1.3808.1.1.4.3.1.0, quantity: humidity, unit: "%", invalid: [0] }
  - name: Temperature *
    name_at: 1.3.6.1.4.1.3808.1.1.8.1.2.1.3.*
    entry:
      oid: 1.3.6.1.4.1.3808.1.1.8.2.3.1.3.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.3808.1.1.8.2.2.0
      units: { "1": Cel, "2": "[degF]" }
      scale: 0.01
      invalid: [0]
  - name: Humidity *
    name_at: 1.3.6.1.4.1.3808.1.1.8.1.2.1.3.*
    entry: { oid: 1.3.6.1.4.1.3808.1.1.8.3.2.1.3.*, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  - name: Battery charge
    entry: { oid: 1.3.6.1.4.1.3808.1.1.1.2.2.1.0, quantity: charge, unit: "%" }
  - name: Input voltage
    entry: { oid: 1.3.6.1.4.1.3808.1.1.1.3.2.1.0, quantity: voltage, unit: V, scale: 0.1 }
  - name: Output load
    entry: { oid: 1.3.6.1.4.1.3808.1.1.1.4.2.3.0, quantity: load, unit: "%" }
