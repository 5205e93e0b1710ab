# EQUIPMENT-MIB, which names no unit.
name: D-Link
values:
  - name: Temperature * (if it is in °C)
    entry: { oid: 1.3.6.1.4.1.171.12.11.1.8.1.2.*, quantity: temperature, unit: Cel, invalid: [0] }
