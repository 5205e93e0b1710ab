# XUPS-MIB, EATON-EMP-MIB and MG-SNMP-UPS-MIB, with the scales of MGE's single values as Centreon's plugins have them.
# The single values have no status, so a 0 may be a missing probe.
name: Eaton and MGE UPS
values:
  - name: Ambient temperature
    entry: { oid: 1.3.6.1.4.1.534.1.6.1.0, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Ambient humidity
    entry: { oid: 1.3.6.1.4.1.534.1.6.4.0, quantity: humidity, unit: "%", invalid: [0] }
  - name: Probe temperature
    entry: { oid: 1.3.6.1.4.1.534.1.6.5.0, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Probe humidity
    entry: { oid: 1.3.6.1.4.1.534.1.6.6.0, quantity: humidity, unit: "%", invalid: [0] }
  - name: Battery temperature
    entry: { oid: 1.3.6.1.4.1.705.1.5.7.0, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Ambient temperature
    entry: { oid: 1.3.6.1.4.1.705.1.8.1.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [0] }
  - name: Ambient humidity
    entry: { oid: 1.3.6.1.4.1.705.1.8.2.0, quantity: humidity, unit: "%", scale: 0.1, invalid: [0] }
  - name: Temperature *
    entry:
      oid: 1.3.6.1.4.1.705.1.8.7.1.3.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      status: { 1.3.6.1.4.1.705.1.8.7.1.2.*: [2] }
  - name: Humidity *
    entry:
      oid: 1.3.6.1.4.1.705.1.8.7.1.6.*
      quantity: humidity
      unit: "%"
      scale: 0.1
      status: { 1.3.6.1.4.1.705.1.8.7.1.2.*: [2] }
