# The maker's table of sensors, as Centreon's plugins describe it.
name: Inmatics Sputnik UPS
values:
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.54661.1.1.1.2.2.1.2.*, quantity: temperature, unit: Cel, scale: 0.01 }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.54661.1.1.1.2.2.1.3.*, quantity: humidity, unit: "%" }
