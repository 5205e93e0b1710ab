# The MIBs of EX2, EX4100, EX2 Ultra, PR2100 and PR4100, as Centreon's plugins describe them.
name: Western Digital My Cloud
values:
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.2.1.7.0, quantity: temperature, unit: Cel }
  - name: Disk *
    name_at: 1.3.6.1.4.1.5127.1.1.1.2.1.10.1.4.*
    id_at: [1.3.6.1.4.1.5127.1.1.1.2.1.10.1.4.*]
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.2.1.10.1.5.*, quantity: temperature, unit: Cel }
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.6.1.7.0, quantity: temperature, unit: Cel }
  - name: Disk *
    name_at: 1.3.6.1.4.1.5127.1.1.1.6.1.10.1.4.*
    id_at: [1.3.6.1.4.1.5127.1.1.1.6.1.10.1.4.*]
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.6.1.10.1.5.*, quantity: temperature, unit: Cel }
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.8.1.7.0, quantity: temperature, unit: Cel }
  - name: Disk *
    name_at: 1.3.6.1.4.1.5127.1.1.1.8.1.10.1.4.*
    id_at: [1.3.6.1.4.1.5127.1.1.1.8.1.10.1.4.*]
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.8.1.10.1.5.*, quantity: temperature, unit: Cel }
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.9.1.7.0, quantity: temperature, unit: Cel }
  - name: Disk *
    name_at: 1.3.6.1.4.1.5127.1.1.1.9.1.10.1.4.*
    id_at: [1.3.6.1.4.1.5127.1.1.1.9.1.10.1.4.*]
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.9.1.10.1.5.*, quantity: temperature, unit: Cel }
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.10.1.7.0, quantity: temperature, unit: Cel }
  - name: Disk *
    name_at: 1.3.6.1.4.1.5127.1.1.1.10.1.10.1.4.*
    id_at: [1.3.6.1.4.1.5127.1.1.1.10.1.10.1.4.*]
    entry: { oid: 1.3.6.1.4.1.5127.1.1.1.10.1.10.1.5.*, quantity: temperature, unit: Cel }
