# DCN-MIB.
name: DCN
values:
  - name: Temperature inside
    entry: { oid: 1.3.6.1.4.1.6339.100.1.11.9.0, quantity: temperature, unit: Cel, invalid: [0] }
