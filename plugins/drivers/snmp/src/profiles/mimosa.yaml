# MIMOSA-NETWORKS-BFIVE-MIB.
name: Mimosa
values:
  - name: Temperature inside
    entry: { oid: 1.3.6.1.4.1.43356.2.1.2.1.8.0, quantity: temperature, unit: Cel, scale: 0.1 }
