# The MIBs of TME, Quido, TH2E and Papago. The tenths and TH2E's rows are known from other monitoring tools. The
# statuses 2 and 3 say that a value is too high or too low.
name: Papouch
values:
  - name: Temperature (if the device is set to °C)
    name_at: 1.3.6.1.4.1.18248.1.1.3.0
    entry: { oid: 1.3.6.1.4.1.18248.1.1.1.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [9999, -9999] }
  - name: Temperature (if the device is set to °C)
    name_at: 1.3.6.1.4.1.18248.16.1.3.0
    entry: { oid: 1.3.6.1.4.1.18248.16.1.1.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [9999, -9999] }
  - name: Temperature
    entry:
      oid: 1.3.6.1.4.1.18248.20.1.2.1.1.2.1
      quantity: temperature
      unit_at: 1.3.6.1.4.1.18248.20.1.2.1.1.3.1
      units: { "0": Cel, "1": "[degF]", "2": K }
      scale: 0.1
      status: { 1.3.6.1.4.1.18248.20.1.2.1.1.1.1: [0, 2, 3] }
  - name: Humidity
    entry:
      oid: 1.3.6.1.4.1.18248.20.1.2.1.1.2.2
      quantity: humidity
      unit: "%"
      scale: 0.1
      status: { 1.3.6.1.4.1.18248.20.1.2.1.1.1.2: [0, 2, 3] }
  - name: Temperature *
    when: { 1.3.6.1.4.1.18248.31.1.2.1.1.1.*: [1] }
    entry:
      oid: 1.3.6.1.4.1.18248.31.1.2.1.1.3.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.18248.31.1.2.1.1.4.*
      units: { "0": Cel, "1": "[degF]", "2": K }
      scale: 0.1
      status: { 1.3.6.1.4.1.18248.31.1.2.1.1.2.*: [0, 2, 3] }
  - name: Humidity *
    when: { 1.3.6.1.4.1.18248.31.1.2.1.1.1.*: [2] }
    entry:
      oid: 1.3.6.1.4.1.18248.31.1.2.1.1.3.*
      quantity: humidity
      unit: "%"
      scale: 0.1
      status: { 1.3.6.1.4.1.18248.31.1.2.1.1.2.*: [0, 2, 3] }
  - name: Temperature *
    when: { 1.3.6.1.4.1.18248.34.1.4.1.1.1.*: [1] }
    entry:
      oid: 1.3.6.1.4.1.18248.34.1.4.1.1.3.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.18248.34.1.4.1.1.4.*
      units: { "0": Cel, "1": "[degF]", "2": K }
      scale: 0.1
      status: { 1.3.6.1.4.1.18248.34.1.4.1.1.2.*: [0, 2, 3] }
  - name: Humidity *
    when: { 1.3.6.1.4.1.18248.34.1.4.1.1.1.*: [2] }
    entry:
      oid: 1.3.6.1.4.1.18248.34.1.4.1.1.3.*
      quantity: humidity
      unit: "%"
      scale: 0.1
      status: { 1.3.6.1.4.1.18248.34.1.4.1.1.2.*: [0, 2, 3] }
