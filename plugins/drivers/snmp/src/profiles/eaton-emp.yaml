# EATON-SENSOR-MIB.
name: Eaton EMP, second generation
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.534.6.8.1.2.2.1.1.*
    id_at: [1.3.6.1.4.1.534.6.8.1.2.1.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.534.6.8.1.2.3.1.3.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.534.6.8.1.2.5.0
      units: { "0": K, "1": Cel, "2": "[degF]" }
      scale: 0.1
      status: { 1.3.6.1.4.1.534.6.8.1.2.3.1.4.*: [2] }
  - name: Humidity *
    name_at: 1.3.6.1.4.1.534.6.8.1.3.2.1.1.*
    id_at: [1.3.6.1.4.1.534.6.8.1.3.1.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.534.6.8.1.3.3.1.3.*
      quantity: humidity
      unit: "%"
      scale: 0.1
      status: { 1.3.6.1.4.1.534.6.8.1.3.3.1.4.*: [2] }
