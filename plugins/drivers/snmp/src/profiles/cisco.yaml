# CISCO-ENVMON-MIB and CISCO-ENTITY-SENSOR-MIB.
name: Cisco
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.9.9.13.1.3.1.2.*
    entry:
      oid: 1.3.6.1.4.1.9.9.13.1.3.1.3.*
      quantity: temperature
      unit: Cel
      status: { 1.3.6.1.4.1.9.9.13.1.3.1.6.*: [1, 2, 3, 4] }
  - name: Signed temperature *
    name_at: 1.3.6.1.4.1.9.9.13.1.3.1.2.*
    entry:
      oid: 1.3.6.1.4.1.9.9.13.1.3.1.7.*
      quantity: temperature
      unit: Cel
      status: { 1.3.6.1.4.1.9.9.13.1.3.1.6.*: [1, 2, 3, 4] }
  # The conditions are the type, the scale and the precision. The plugin reads the status of this table unasked.
  - name: Temperature *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    id_at: [1.3.6.1.2.1.47.1.1.1.1.7.*]
    when:
      1.3.6.1.4.1.9.9.91.1.1.1.1.1.*: [8]
      1.3.6.1.4.1.9.9.91.1.1.1.1.2.*: [9]
      1.3.6.1.4.1.9.9.91.1.1.1.1.3.*: [0]
    entry: { oid: 1.3.6.1.4.1.9.9.91.1.1.1.1.4.*, quantity: temperature, unit: Cel }
  - name: Temperature *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    id_at: [1.3.6.1.2.1.47.1.1.1.1.7.*]
    when:
      1.3.6.1.4.1.9.9.91.1.1.1.1.1.*: [8]
      1.3.6.1.4.1.9.9.91.1.1.1.1.2.*: [9]
      1.3.6.1.4.1.9.9.91.1.1.1.1.3.*: [1]
    entry: { oid: 1.3.6.1.4.1.9.9.91.1.1.1.1.4.*, quantity: temperature, unit: Cel, scale: 0.1 }
  - name: Temperature *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    id_at: [1.3.6.1.2.1.47.1.1.1.1.7.*]
    when:
      1.3.6.1.4.1.9.9.91.1.1.1.1.1.*: [8]
      1.3.6.1.4.1.9.9.91.1.1.1.1.2.*: [9]
      1.3.6.1.4.1.9.9.91.1.1.1.1.3.*: [2]
    entry: { oid: 1.3.6.1.4.1.9.9.91.1.1.1.1.4.*, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Temperature *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    id_at: [1.3.6.1.2.1.47.1.1.1.1.7.*]
    when:
      1.3.6.1.4.1.9.9.91.1.1.1.1.1.*: [8]
      1.3.6.1.4.1.9.9.91.1.1.1.1.2.*: [9]
      1.3.6.1.4.1.9.9.91.1.1.1.1.3.*: [3]
    entry: { oid: 1.3.6.1.4.1.9.9.91.1.1.1.1.4.*, quantity: temperature, unit: Cel, scale: 0.001 }
  - name: Temperature *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    id_at: [1.3.6.1.2.1.47.1.1.1.1.7.*]
    when:
      1.3.6.1.4.1.9.9.91.1.1.1.1.1.*: [8]
      1.3.6.1.4.1.9.9.91.1.1.1.1.2.*: [8]
      1.3.6.1.4.1.9.9.91.1.1.1.1.3.*: [0]
    entry: { oid: 1.3.6.1.4.1.9.9.91.1.1.1.1.4.*, quantity: temperature, unit: Cel, scale: 0.001 }
  - name: Humidity *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    id_at: [1.3.6.1.2.1.47.1.1.1.1.7.*]
    when:
      1.3.6.1.4.1.9.9.91.1.1.1.1.1.*: [9]
      1.3.6.1.4.1.9.9.91.1.1.1.1.2.*: [9]
      1.3.6.1.4.1.9.9.91.1.1.1.1.3.*: [0]
    entry: { oid: 1.3.6.1.4.1.9.9.91.1.1.1.1.4.*, quantity: humidity, unit: "%" }
  # An ASA states the scale 10⁻²⁴ for whole degrees. The last condition is an object that only the firewalls have.
  - name: Temperature *
    name_at: 1.3.6.1.2.1.47.1.1.1.1.7.*
    id_at: [1.3.6.1.2.1.47.1.1.1.1.7.*]
    when:
      1.3.6.1.2.1.99.1.1.1.1.*: [8]
      1.3.6.1.2.1.99.1.1.1.2.*: [1]
      1.3.6.1.2.1.99.1.1.1.3.*: [0]
      1.3.6.1.4.1.9.9.147.1.2.1.1.1.3.6: { min: 1, max: 255 }
    entry: { oid: 1.3.6.1.2.1.99.1.1.1.4.*, quantity: temperature, unit: Cel }
