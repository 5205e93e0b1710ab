# HUAWEI-ENTITY-EXTENT-MIB. The table also has the parts without a thermometer.
name: Huawei
values:
  - name: Temperature *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    when: { 1.3.6.1.4.1.2011.5.25.31.1.1.1.1.11.*: { min: 1, max: 200 } }
    entry: { oid: 1.3.6.1.4.1.2011.5.25.31.1.1.1.1.11.*, quantity: temperature, unit: Cel, invalid: [0, 2147483647] }
