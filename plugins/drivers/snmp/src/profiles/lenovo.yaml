# IMM-MIB and LENOVO-XCC-MIB. The status is a free text, so a 0 may be a missing thermometer.
name: IBM and Lenovo servers
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.2.3.51.3.1.1.2.1.2.*
    id_at: [1.3.6.1.4.1.2.3.51.3.1.1.2.1.2.*]
    entry: { oid: 1.3.6.1.4.1.2.3.51.3.1.1.2.1.3.*, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Temperature *
    name_at: 1.3.6.1.4.1.19046.11.1.1.1.2.1.2.*
    id_at: [1.3.6.1.4.1.19046.11.1.1.1.2.1.2.*]
    entry: { oid: 1.3.6.1.4.1.19046.11.1.1.1.2.1.3.*, quantity: temperature, unit: Cel, invalid: [0] }
