# S5-CHASSIS-MIB.
name: Nortel and Avaya
values:
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.45.1.6.3.7.1.1.5.*, quantity: temperature, unit: Cel, scale: 0.5 }
