# LIEBERT-GP-ENVIRONMENTAL-MIB and LIEBERT-GP-PDU-MIB.
name: Liebert
values:
  - name: Temperature * in tenths
    id_at: [1.3.6.1.4.1.476.1.42.3.4.1.3.3.1.2.*]
    entry: { oid: 1.3.6.1.4.1.476.1.42.3.4.1.3.3.1.50.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [2147483647] }
  - name: Temperature *
    id_at: [1.3.6.1.4.1.476.1.42.3.4.1.3.3.1.2.*]
    entry: { oid: 1.3.6.1.4.1.476.1.42.3.4.1.3.3.1.3.*, quantity: temperature, unit: Cel, invalid: [2147483647] }
  - name: Temperature * in °F
    id_at: [1.3.6.1.4.1.476.1.42.3.4.1.2.3.1.2.*]
    entry: { oid: 1.3.6.1.4.1.476.1.42.3.4.1.2.3.1.3.*, quantity: temperature, unit: "[degF]", invalid: [2147483647] }
  - name: Humidity * in tenths
    id_at: [1.3.6.1.4.1.476.1.42.3.4.2.2.3.1.2.*]
    entry: { oid: 1.3.6.1.4.1.476.1.42.3.4.2.2.3.1.50.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [2147483647] }
  - name: Humidity *
    id_at: [1.3.6.1.4.1.476.1.42.3.4.2.2.3.1.2.*]
    entry: { oid: 1.3.6.1.4.1.476.1.42.3.4.2.2.3.1.3.*, quantity: humidity, unit: "%", invalid: [2147483647] }
  - name: Probe *
    name_at: 1.3.6.1.4.1.476.1.42.3.8.60.15.1.20.*
    id_at: [1.3.6.1.4.1.476.1.42.3.8.60.15.1.35.*]
    entry: { oid: 1.3.6.1.4.1.476.1.42.3.8.60.15.1.70.*, quantity: temperature, unit: Cel, scale: 0.1 }
  - name: Probe * humidity
    name_at: 1.3.6.1.4.1.476.1.42.3.8.60.15.1.20.*
    id_at: [1.3.6.1.4.1.476.1.42.3.8.60.15.1.35.*]
    entry: { oid: 1.3.6.1.4.1.476.1.42.3.8.60.15.1.95.*, quantity: humidity, unit: "%", scale: 0.1 }
