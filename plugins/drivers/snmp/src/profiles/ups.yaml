# UPS-MIB (RFC 1628). The MIB has no status, so a temperature of 0 or -1 may be a missing thermometer.
name: Standard UPS
values:
  - name: Battery temperature
    entry: { oid: 1.3.6.1.2.1.33.1.2.7.0, quantity: temperature, unit: Cel, invalid: [0, -1] }
  - name: Battery charge
    entry: { oid: 1.3.6.1.2.1.33.1.2.4.0, quantity: charge, unit: "%", invalid: [-1] }
  - name: Remaining run time
    entry: { oid: 1.3.6.1.2.1.33.1.2.3.0, quantity: runtime, unit: min, invalid: [-1] }
  - name: Battery voltage
    entry: { oid: 1.3.6.1.2.1.33.1.2.5.0, quantity: voltage, unit: V, scale: 0.1, invalid: [-1] }
  - name: Input frequency *
    entry: { oid: 1.3.6.1.2.1.33.1.3.3.1.2.*, quantity: frequency, unit: Hz, scale: 0.1, invalid: [-1] }
  - name: Input voltage *
    entry: { oid: 1.3.6.1.2.1.33.1.3.3.1.3.*, quantity: voltage, unit: V, invalid: [-1] }
  - name: Output voltage *
    entry: { oid: 1.3.6.1.2.1.33.1.4.4.1.2.*, quantity: voltage, unit: V, invalid: [-1] }
  - name: Output current *
    entry: { oid: 1.3.6.1.2.1.33.1.4.4.1.3.*, quantity: current, unit: A, scale: 0.1, invalid: [-1] }
  - name: Output power *
    entry: { oid: 1.3.6.1.2.1.33.1.4.4.1.4.*, quantity: power, unit: W, invalid: [-1] }
  - name: Output load *
    entry: { oid: 1.3.6.1.2.1.33.1.4.4.1.5.*, quantity: load, unit: "%", invalid: [-1] }
