# XPPC-MIB. The card answers 0 for what it cannot measure.
name: Phoenixtec and Megatec UPS
values:
  - name: Battery temperature in tenths
    entry: { oid: 1.3.6.1.4.1.935.1.1.1.2.2.3.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [0] }
  - name: Battery charge
    entry: { oid: 1.3.6.1.4.1.935.1.1.1.2.2.1.0, quantity: charge, unit: "%" }
  - name: Input voltage
    entry: { oid: 1.3.6.1.4.1.935.1.1.1.3.2.1.0, quantity: voltage, unit: V, scale: 0.1 }
  - name: Output load
    entry: { oid: 1.3.6.1.4.1.935.1.1.1.4.2.3.0, quantity: load, unit: "%" }
