# PowerNet-MIB: upsAdv, upsHighPrec, upsDiagnosticTemperature, mUpsEnviron and uioSensorStatusTable.
name: APC UPS
values:
  - name: Battery temperature
    entry: { oid: 1.3.6.1.4.1.318.1.1.1.2.2.2.0, quantity: temperature, unit: Cel, invalid: [255] }
  # 255 is both 25.5 °C and the mark for a missing sensor, so the whole degrees decide.
  - name: Battery temperature in tenths
    when: { 1.3.6.1.4.1.318.1.1.1.2.2.2.0: { min: 0, max: 254 } }
    entry: { oid: 1.3.6.1.4.1.318.1.1.1.2.3.2.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [2550] }
  - name: Signed battery temperature
    entry: { oid: 1.3.6.1.4.1.318.1.1.1.2.3.13.0, quantity: temperature, unit: Cel, scale: 0.1 }
  - name: Port * temperature
    name_at: 1.3.6.1.4.1.318.1.1.25.1.2.1.3.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.25.1.2.1.6.*
      quantity: temperature
      unit: Cel
      invalid: [-1]
      status: { 1.3.6.1.4.1.318.1.1.25.1.2.1.10.*: [2] }
  - name: Port * humidity
    name_at: 1.3.6.1.4.1.318.1.1.25.1.2.1.3.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.25.1.2.1.7.*
      quantity: humidity
      unit: "%"
      invalid: [-1]
      status: { 1.3.6.1.4.1.318.1.1.25.1.2.1.10.*: [2] }
  # These have no status, so a 0 may be a missing probe.
  - name: Ambient temperature 1
    entry: { oid: 1.3.6.1.4.1.318.1.1.2.1.1.0, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Ambient humidity 1
    entry: { oid: 1.3.6.1.4.1.318.1.1.2.1.2.0, quantity: humidity, unit: "%", invalid: [0] }
  - name: Ambient temperature 2
    entry: { oid: 1.3.6.1.4.1.318.1.1.2.1.3.0, quantity: temperature, unit: Cel, invalid: [0] }
  - name: Ambient humidity 2
    entry: { oid: 1.3.6.1.4.1.318.1.1.2.1.4.0, quantity: humidity, unit: "%", invalid: [0] }
  - name: Battery charge
    entry: { oid: 1.3.6.1.4.1.318.1.1.1.2.2.1.0, quantity: charge, unit: "%" }
  - name: Input voltage
    entry: { oid: 1.3.6.1.4.1.318.1.1.1.3.2.1.0, quantity: voltage, unit: V }
  - name: Output load
    entry: { oid: 1.3.6.1.4.1.318.1.1.1.4.2.3.0, quantity: load, unit: "%" }
  - name: Remaining run time
    entry: { oid: 1.3.6.1.4.1.318.1.1.1.2.2.3.0, quantity: runtime, unit: s, scale: 0.01 }
  - name: Ambient temperature
    entry: { oid: 1.3.6.1.4.1.318.1.1.1.13.11.1.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1999] }
