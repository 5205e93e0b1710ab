# HH3C-ENTITY-EXT-MIB. The table also has the parts without a thermometer.
name: H3C and HPE Comware
values:
  - name: Temperature *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    when: { 1.3.6.1.4.1.25506.2.6.1.1.1.1.12.*: { min: 1, max: 200 } }
    entry: { oid: 1.3.6.1.4.1.25506.2.6.1.1.1.1.12.*, quantity: temperature, unit: Cel, invalid: [0, 65535] }
