# SENSATRONICS-ITTM, SENSATRONICS-ITMU and SENSATRONICS-EM1.
name: Sensatronics
values:
  - name: Probe *
    name_at: 1.3.6.1.4.1.16174.1.1.1.3.*.1.0
    entry:
      oid: 1.3.6.1.4.1.16174.1.1.1.3.*.2.0
      quantity: temperature
      unit_at: 1.3.6.1.4.1.16174.1.1.1.2.3.1.0
      units: { "0": Cel, "1": "[degF]" }
      invalid: [-99.9, -999.9]
  - name: Probe *
    name_at: 1.3.6.1.4.1.16174.1.1.4.3.*.1.0
    entry:
      oid: 1.3.6.1.4.1.16174.1.1.4.3.*.2.0
      quantity: temperature
      unit_at: 1.3.6.1.4.1.16174.1.1.4.2.3.1.0
      units: { "0": Cel, "1": "[degF]" }
      invalid: [-99.9, -999.9]
  - name: Temperature *
    name_at: 1.3.6.1.4.1.16174.1.1.3.3.*.2.0
    entry:
      oid: 1.3.6.1.4.1.16174.1.1.3.3.*.3.0
      quantity: temperature
      unit_at: 1.3.6.1.4.1.16174.1.1.3.2.3.1.0
      units: { "C": Cel, "F": "[degF]", "K": K }
      invalid: [-99.9, -999.9]
  - name: Humidity *
    name_at: 1.3.6.1.4.1.16174.1.1.3.3.*.5.0
    entry: { oid: 1.3.6.1.4.1.16174.1.1.3.3.*.6.0, quantity: humidity, unit: "%", invalid: [-99.9, -999.9] }
