# SOCOMECUPS7-MIB. It has no status, so a 0 or -1 may be a missing probe.
# The temperature of the battery is left out: the MIB says tenths, but a recording has 22 beside an ambient 190.
name: Socomec Net Vision
values:
  - name: Temperature inside
    entry: { oid: 1.3.6.1.4.1.4555.1.1.7.1.2.7.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [0, -1] }
  - name: Probe temperature (if the device is set to °C)
    entry: { oid: 1.3.6.1.4.1.4555.1.1.7.1.10.1.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [0, -1] }
  - name: Probe humidity
    entry: { oid: 1.3.6.1.4.1.4555.1.1.7.1.10.2.0, quantity: humidity, unit: "%", scale: 0.1, invalid: [0, -1] }
  - name: Battery charge
    entry: { oid: 1.3.6.1.4.1.4555.1.1.7.1.2.4.0, quantity: charge, unit: "%", invalid: [-1] }
  - name: Battery voltage
    entry: { oid: 1.3.6.1.4.1.4555.1.1.7.1.2.5.0, quantity: voltage, unit: V, scale: 0.1, invalid: [-1] }
