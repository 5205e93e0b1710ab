# CPQHLTH-MIB and CPQRACK-MIB. The status `failed` (4) says that the temperature is too high.
name: HPE ProLiant and BladeSystem
values:
  - name: Temperature *
    entry:
      oid: 1.3.6.1.4.1.232.6.2.6.8.1.4.*
      quantity: temperature
      unit: Cel
      invalid: [-99]
      status: { 1.3.6.1.4.1.232.6.2.6.8.1.6.*: [2, 3, 4] }
  # An enclosure gives the status `other` both to working thermometers and to empty bays, so the number decides.
  - name: Enclosure temperature *
    name_at: 1.3.6.1.4.1.232.22.2.3.1.2.1.5.*
    entry: { oid: 1.3.6.1.4.1.232.22.2.3.1.2.1.6.*, quantity: temperature, unit: Cel, invalid: [-1, 0] }
