# EATON-EPDU-MIB. Each PDU of a chain has its own unit, so the row of a temperature is the PDU.
name: Eaton ePDU
values:
  - name: Temperature *.1
    name_at: 1.3.6.1.4.1.534.6.6.7.7.1.1.2.*.1
    entry:
      oid: 1.3.6.1.4.1.534.6.6.7.7.1.1.4.*.1
      quantity: temperature
      unit_at: 1.3.6.1.4.1.534.6.6.7.1.2.1.9.*
      units: { "0": Cel, "1": "[degF]" }
      scale: 0.1
      status: { 1.3.6.1.4.1.534.6.6.7.7.1.1.3.*.1: [1] }
  - name: Temperature *.2
    name_at: 1.3.6.1.4.1.534.6.6.7.7.1.1.2.*.2
    entry:
      oid: 1.3.6.1.4.1.534.6.6.7.7.1.1.4.*.2
      quantity: temperature
      unit_at: 1.3.6.1.4.1.534.6.6.7.1.2.1.9.*
      units: { "0": Cel, "1": "[degF]" }
      scale: 0.1
      status: { 1.3.6.1.4.1.534.6.6.7.7.1.1.3.*.2: [1] }
  - name: Humidity *
    name_at: 1.3.6.1.4.1.534.6.6.7.7.2.1.2.*
    entry:
      oid: 1.3.6.1.4.1.534.6.6.7.7.2.1.4.*
      quantity: humidity
      unit: "%"
      scale: 0.1
      status: { 1.3.6.1.4.1.534.6.6.7.7.2.1.3.*: [1] }
  - name: Input voltage *
    entry: { oid: 1.3.6.1.4.1.534.6.6.7.3.2.1.3.*, quantity: voltage, unit: V, scale: 0.001 }
  - name: Input current *
    entry: { oid: 1.3.6.1.4.1.534.6.6.7.3.3.1.4.*, quantity: current, unit: A, scale: 0.001 }
