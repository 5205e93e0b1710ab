# NAS-MIB and QTS-MIB, with the disks and QuTS hero as Centreon's plugins have them.
name: QNAP
values:
  - name: Processor temperature
    entry: { oid: 1.3.6.1.4.1.24681.1.2.5.0, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.24681.1.2.6.0, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Disk *
    name_at: 1.3.6.1.4.1.24681.1.2.11.1.2.*
    entry: { oid: 1.3.6.1.4.1.24681.1.2.11.1.3.*, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Processor temperature
    entry: { oid: 1.3.6.1.4.1.24681.1.3.5.0, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.24681.1.3.6.0, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Disk *
    name_at: 1.3.6.1.4.1.24681.1.3.11.1.2.*
    entry: { oid: 1.3.6.1.4.1.24681.1.3.11.1.3.*, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Enclosure *
    entry: { oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.1.2.1.7.*, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Disk *
    entry: { oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.5.2.1.6.*, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Processor temperature
    entry: { oid: 1.3.6.1.4.1.55062.1.12.10.0, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.55062.1.12.11.0, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Disk *
    entry: { oid: 1.3.6.1.4.1.55062.1.10.2.1.8.*, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Processor temperature
    entry: { oid: 1.3.6.1.4.1.55062.2.12.10.0, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: System temperature
    entry: { oid: 1.3.6.1.4.1.55062.2.12.11.0, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Disk *
    entry: { oid: 1.3.6.1.4.1.55062.2.10.2.1.8.*, quantity: temperature, unit: Cel, invalid: [0, -1] }
