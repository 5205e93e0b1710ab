# DeltaUPS-MIB. There is no status, so a 0 may be a missing probe.
name: Delta UPS
values:
  - name: Battery temperature
    entry: { oid: 1.3.6.1.4.1.2254.2.4.7.9.0, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Ambient temperature
    entry: { oid: 1.3.6.1.4.1.2254.2.4.10.1.0, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Ambient humidity
    entry: { oid: 1.3.6.1.4.1.2254.2.4.10.2.0, quantity: humidity, unit: "%", invalid: [0] }
