# The ServersCheck MIB. No object tells the unit, and only a free text tells the type of probe.
name: ServersCheck
values:
  - name: Sensor 1 (if it is a thermometer, and the device is set to °C)
    name_at: 1.3.6.1.4.1.17095.3.1.0
    entry: { oid: 1.3.6.1.4.1.17095.3.2.0, quantity: temperature, unit: Cel }
