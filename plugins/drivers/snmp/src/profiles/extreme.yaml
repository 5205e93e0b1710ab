# EXTREME-SYSTEM-MIB.
name: Extreme Networks
values:
  - name: Temperature inside
    entry: { oid: 1.3.6.1.4.1.1916.1.1.1.8.0, quantity: temperature, unit: Cel }
