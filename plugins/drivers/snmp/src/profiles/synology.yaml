# SYNOLOGY-SYSTEM-MIB and SYNOLOGY-DISK-MIB.
name: Synology
values:
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.6574.1.2.0, quantity: temperature, unit: Cel }
  - name: Temperature *
    name_at: 1.3.6.1.4.1.6574.2.1.1.2.*
    id_at: [1.3.6.1.4.1.6574.2.1.1.2.*]
    entry: { oid: 1.3.6.1.4.1.6574.2.1.1.6.*, quantity: temperature, unit: Cel, invalid: [-1] }
