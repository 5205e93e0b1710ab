# TERACOM-TCW240B-MIB and TERACOM-TCW241-MIB. No object names the type of a probe.
name: Teracom TCW240B and TCW241
values:
  - name: Probe * (if it is a thermometer)
    name_at: 1.3.6.1.4.1.38783.1.2.2.1.*.1.0
    id_at: [1.3.6.1.4.1.38783.1.3.1.*.3.0]
    entry:
      oid: 1.3.6.1.4.1.38783.1.3.1.*.1.0
      quantity: temperature
      unit_at: 1.3.6.1.4.1.38783.1.3.7.0
      units: { "0": Cel, "1": "[degF]" }
      scale: 0.1
      invalid: [0, -2147483648]
  - name: Probe * humidity (if it is a hygrometer)
    name_at: 1.3.6.1.4.1.38783.1.2.2.1.*.1.0
    id_at: [1.3.6.1.4.1.38783.1.3.1.*.3.0]
    entry: { oid: 1.3.6.1.4.1.38783.1.3.1.*.2.0, quantity: humidity, unit: "%", scale: 0.1, invalid: [0, -2147483648] }
  - name: Probe * (if it is a thermometer)
    name_at: 1.3.6.1.4.1.38783.3.2.2.1.*.1.0
    id_at: [1.3.6.1.4.1.38783.3.3.1.*.3.0]
    entry:
      oid: 1.3.6.1.4.1.38783.3.3.1.*.1.0
      quantity: temperature
      unit_at: 1.3.6.1.4.1.38783.3.3.7.0
      units: { "0": Cel, "1": "[degF]" }
      scale: 0.001
      invalid: [0, -2147483648]
  - name: Probe * humidity (if it is a hygrometer)
    name_at: 1.3.6.1.4.1.38783.3.2.2.1.*.1.0
    id_at: [1.3.6.1.4.1.38783.3.3.1.*.3.0]
    entry: { oid: 1.3.6.1.4.1.38783.3.3.1.*.2.0, quantity: humidity, unit: "%", scale: 0.001, invalid: [0, -2147483648] }
