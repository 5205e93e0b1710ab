# TRIPPLITE-12X and TRIPPLITE-PRODUCTS. There is no status, so a 0 may be a missing probe.
name: Tripp Lite
values:
  - name: Ambient temperature
    entry: { oid: 1.3.6.1.4.1.850.101.1.1.1.0, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Ambient humidity
    entry: { oid: 1.3.6.1.4.1.850.101.1.2.1.0, quantity: humidity, unit: "%", invalid: [0] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.850.1.1.3.3.3.1.1.1.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [0] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.850.1.1.3.3.3.2.1.1.*, quantity: humidity, unit: "%", invalid: [0] }
