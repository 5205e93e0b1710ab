# The ROOMALERT and TEMPAGER MIBs. A setting turns the hundredths into whole degrees, and no object names it. So a
# value is offered only if the internal sensor is too high for whole degrees. There is no status, so a 0 may be a
# missing probe. Only a hygrometer has a heat index (5). Older models have the current of a power sensor in the place
# of a temperature.
name: AVTECH Room Alert and TemPageR
values:
  # 3E
  - name: Internal sensor
    name_at: 1.3.6.1.4.1.20916.1.9.1.1.1.3.0
    when: { 1.3.6.1.4.1.20916.1.9.1.1.1.1.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.9.1.1.1.1.0, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: External sensor
    name_at: 1.3.6.1.4.1.20916.1.9.1.1.2.8.0
    when: { 1.3.6.1.4.1.20916.1.9.1.1.1.1.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.9.1.1.2.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: External sensor humidity
    name_at: 1.3.6.1.4.1.20916.1.9.1.1.2.8.0
    when:
      1.3.6.1.4.1.20916.1.9.1.1.1.1.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.9.1.1.2.5.0: { min: 1, max: 20000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.9.1.1.2.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  # 3S
  - name: Internal sensor
    when: { 1.3.6.1.4.1.20916.1.13.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.13.1.1.1.2.0, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Sensor *
    when: { 1.3.6.1.4.1.20916.1.13.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.13.1.2.*.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor * humidity
    when:
      1.3.6.1.4.1.20916.1.13.1.1.1.2.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.13.1.2.*.5.0: { min: 1, max: 20000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.13.1.2.*.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  # 4E
  - name: Internal sensor
    when: { 1.3.6.1.4.1.20916.1.6.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.6.1.1.1.2.0, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Internal humidity
    when: { 1.3.6.1.4.1.20916.1.6.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.6.1.1.2.1.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  - name: Sensor * (if it is a thermometer)
    when: { 1.3.6.1.4.1.20916.1.6.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.6.1.2.*.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor * humidity (if it is a hygrometer)
    when:
      1.3.6.1.4.1.20916.1.6.1.1.1.2.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.6.1.2.*.3.0: { min: 1, max: 10000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.6.1.2.*.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  # 12S
  - name: Internal sensor
    when: { 1.3.6.1.4.1.20916.1.12.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.12.1.1.1.2.0, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Sensor *
    when: { 1.3.6.1.4.1.20916.1.12.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.12.1.2.*.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor * humidity
    when:
      1.3.6.1.4.1.20916.1.12.1.1.1.2.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.12.1.2.*.5.0: { min: 1, max: 20000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.12.1.2.*.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  # 24E
  - name: Internal sensor
    when: { 1.3.6.1.4.1.20916.1.5.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.5.1.1.1.2.0, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Internal humidity
    when: { 1.3.6.1.4.1.20916.1.5.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.5.1.1.2.1.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  - name: Sensor * (if it is a thermometer)
    when: { 1.3.6.1.4.1.20916.1.5.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.5.1.2.*.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor * humidity
    when:
      1.3.6.1.4.1.20916.1.5.1.1.1.2.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.5.1.2.*.5.0: { min: 1, max: 20000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.5.1.2.*.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  # 26W
  - name: Internal sensor
    when: { 1.3.6.1.4.1.20916.1.4.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.4.1.1.1.2.0, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Internal humidity
    when: { 1.3.6.1.4.1.20916.1.4.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.4.1.1.2.1.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  - name: Sensor * (if it is a thermometer)
    when: { 1.3.6.1.4.1.20916.1.4.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.4.1.2.*.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor * humidity
    when:
      1.3.6.1.4.1.20916.1.4.1.1.1.2.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.4.1.2.*.5.0: { min: 1, max: 20000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.4.1.2.*.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  # 32E
  - name: Internal sensor
    when: { 1.3.6.1.4.1.20916.1.8.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.8.1.1.1.2.0, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Internal humidity
    when: { 1.3.6.1.4.1.20916.1.8.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.8.1.1.2.1.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  - name: Sensor *
    when: { 1.3.6.1.4.1.20916.1.8.1.1.1.2.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.8.1.2.*.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor * humidity
    when:
      1.3.6.1.4.1.20916.1.8.1.1.1.2.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.8.1.2.*.5.0: { min: 1, max: 20000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.8.1.2.*.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  # 12E
  - name: Internal sensor
    name_at: 1.3.6.1.4.1.20916.1.10.1.1.6.0
    when: { 1.3.6.1.4.1.20916.1.10.1.1.1.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.10.1.1.1.0, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Sensor 1 (if it is a thermometer)
    name_at: 1.3.6.1.4.1.20916.1.10.1.2.6.0
    when: { 1.3.6.1.4.1.20916.1.10.1.1.1.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.10.1.2.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor 1 humidity
    name_at: 1.3.6.1.4.1.20916.1.10.1.2.6.0
    when:
      1.3.6.1.4.1.20916.1.10.1.1.1.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.10.1.2.5.0: { min: 1, max: 20000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.10.1.2.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  - name: Sensor 2 (if it is a thermometer)
    name_at: 1.3.6.1.4.1.20916.1.10.1.3.6.0
    when: { 1.3.6.1.4.1.20916.1.10.1.1.1.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.10.1.3.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor 2 humidity
    name_at: 1.3.6.1.4.1.20916.1.10.1.3.6.0
    when:
      1.3.6.1.4.1.20916.1.10.1.1.1.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.10.1.3.5.0: { min: 1, max: 20000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.10.1.3.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  - name: Sensor 3 (if it is a thermometer)
    name_at: 1.3.6.1.4.1.20916.1.10.1.4.6.0
    when: { 1.3.6.1.4.1.20916.1.10.1.1.1.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.10.1.4.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor 3 humidity
    name_at: 1.3.6.1.4.1.20916.1.10.1.4.6.0
    when:
      1.3.6.1.4.1.20916.1.10.1.1.1.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.10.1.4.5.0: { min: 1, max: 20000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.10.1.4.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
  # TemPageR 3E
  - name: Internal sensor
    when: { 1.3.6.1.4.1.20916.1.7.1.1.1.1.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.7.1.1.1.1.0, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Sensor * (if it is a thermometer)
    when: { 1.3.6.1.4.1.20916.1.7.1.1.1.1.0: { min: 200, max: 9000 } }
    entry: { oid: 1.3.6.1.4.1.20916.1.7.1.2.*.1.0, quantity: temperature, unit: Cel, scale: 0.01, invalid: [0] }
  - name: Sensor * humidity (if it is a hygrometer)
    when:
      1.3.6.1.4.1.20916.1.7.1.1.1.1.0: { min: 200, max: 9000 }
      1.3.6.1.4.1.20916.1.7.1.2.*.3.0: { min: 1, max: 10000 }
    entry: { oid: 1.3.6.1.4.1.20916.1.7.1.2.*.3.0, quantity: humidity, unit: "%", scale: 0.01, invalid: [0] }
