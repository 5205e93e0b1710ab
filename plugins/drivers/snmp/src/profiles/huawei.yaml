# HUAWEI-ENTITY-EXTENT-MIB, whose table also has the parts without a thermometer, and HUAWEI-SERVER-IBMC-MIB.
# HUAWEI-STORAGE-HARDWARE-MIB names no unit, so that is as Centreon's plugins have it.
name: Huawei
values:
  - name: Temperature *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    when: { 1.3.6.1.4.1.2011.5.25.31.1.1.1.1.11.*: { min: 1, max: 200 } }
    entry: { oid: 1.3.6.1.4.1.2011.5.25.31.1.1.1.1.11.*, quantity: temperature, unit: Cel, invalid: [0, 2147483647] }
  - name: Temperature *
    name_at: 1.3.6.1.4.1.2011.2.235.1.1.26.50.1.2.*
    entry: { oid: 1.3.6.1.4.1.2011.2.235.1.1.26.50.1.3.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [65535] }
  - name: Enclosure temperature
    name_at: 1.3.6.1.4.1.34774.4.1.23.5.6.1.2.*
    entry: { oid: 1.3.6.1.4.1.34774.4.1.23.5.6.1.8.*, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Disk temperature
    name_at: 1.3.6.1.4.1.34774.4.1.23.5.1.1.4.*
    entry: { oid: 1.3.6.1.4.1.34774.4.1.23.5.1.1.11.*, quantity: temperature, unit: Cel, invalid: [0] }
