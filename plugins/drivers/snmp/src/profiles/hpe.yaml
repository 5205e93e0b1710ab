# CPQHLTH-MIB. The status `failed` (4) says that the temperature is too high.
name: HPE ProLiant
values:
  - name: Temperature *
    entry:
      oid: 1.3.6.1.4.1.232.6.2.6.8.1.4.*
      quantity: temperature
      unit: Cel
      invalid: [-99]
      status: { 1.3.6.1.4.1.232.6.2.6.8.1.6.*: [2, 3, 4] }
