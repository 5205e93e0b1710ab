# MIKROTIK-MIB.
name: MikroTik
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.14988.1.1.3.100.1.2.*
    id_at: [1.3.6.1.4.1.14988.1.1.3.100.1.2.*]
    when: { 1.3.6.1.4.1.14988.1.1.3.100.1.4.*: [1] }
    entry: { oid: 1.3.6.1.4.1.14988.1.1.3.100.1.3.*, quantity: temperature, unit: Cel }
  - name: Sensor chip
    entry: { oid: 1.3.6.1.4.1.14988.1.1.3.5.0, quantity: temperature, unit: Cel, scale: 0.1 }
  - name: Near the processor
    entry: { oid: 1.3.6.1.4.1.14988.1.1.3.6.0, quantity: temperature, unit: Cel, scale: 0.1 }
  - name: Board temperature
    entry: { oid: 1.3.6.1.4.1.14988.1.1.3.7.0, quantity: temperature, unit: Cel, scale: 0.1 }
  - name: Temperature
    entry: { oid: 1.3.6.1.4.1.14988.1.1.3.10.0, quantity: temperature, unit: Cel, scale: 0.1 }
  - name: Processor temperature
    entry: { oid: 1.3.6.1.4.1.14988.1.1.3.11.0, quantity: temperature, unit: Cel, scale: 0.1 }
