# P8541-MIB, T3510-MIB, H3531-MIB and their siblings.
name: Comet Web Sensors
values:
  - name: Channel *
    name_at: 1.3.6.1.4.1.22626.1.5.2.*.1.0
    when: { 1.3.6.1.4.1.22626.1.5.2.*.9.0: ["%RH"] }
    entry: { oid: 1.3.6.1.4.1.22626.1.5.2.*.3.0, quantity: humidity, unit: "%", scale: 0.1, invalid: [9999, -9999] }
  - name: Channel *
    name_at: 1.3.6.1.4.1.22626.1.5.2.*.1.0
    when: { 1.3.6.1.4.1.22626.1.5.2.*.9.0: [°C, °F, C, F] }
    entry:
      oid: 1.3.6.1.4.1.22626.1.5.2.*.3.0
      quantity: temperature
      unit_at: 1.3.6.1.4.1.22626.1.5.2.*.9.0
      scale: 0.1
      invalid: [9999, -9999]
  # The H series has its unit at 21, and the T series at 9.
  - name: Temperature
    when: { 1.3.6.1.4.1.22626.1.2.1.21.0: [°C, °F, C, F] }
    entry:
      oid: 1.3.6.1.4.1.22626.1.2.1.1.0
      quantity: temperature
      unit_at: 1.3.6.1.4.1.22626.1.2.1.21.0
      invalid: [999.9, -999.9, 9999, -9999]
  - name: Temperature
    when: { 1.3.6.1.4.1.22626.1.2.1.9.0: [°C, °F, C, F] }
    entry:
      oid: 1.3.6.1.4.1.22626.1.2.1.1.0
      quantity: temperature
      unit_at: 1.3.6.1.4.1.22626.1.2.1.9.0
      invalid: [999.9, -999.9, 9999, -9999]
  - name: Humidity
    entry: { oid: 1.3.6.1.4.1.22626.1.2.1.2.0, quantity: humidity, unit: "%", invalid: [999.9, -999.9, 9999, -9999] }
