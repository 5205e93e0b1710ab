# LM-SENSORS-MIB. The rows change with the order in which the kernel finds its chips.
# An unused input can answer 0. The gauges have no sign, so a negative value comes as a number near 2³².
name: Linux with lm-sensors
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.2021.13.16.2.1.2.*
    id_at: [1.3.6.1.4.1.2021.13.16.2.1.2.*]
    when: { 1.3.6.1.4.1.2021.13.16.2.1.3.*: { min: 1, max: 2147483647 } }
    entry: { oid: 1.3.6.1.4.1.2021.13.16.2.1.3.*, quantity: temperature, unit: Cel, scale: 0.001, invalid: [0] }
  - name: Fan *
    name_at: 1.3.6.1.4.1.2021.13.16.3.1.2.*
    id_at: [1.3.6.1.4.1.2021.13.16.3.1.2.*]
    entry: { oid: 1.3.6.1.4.1.2021.13.16.3.1.3.*, quantity: speed, unit: "1/min" }
  - name: Voltage *
    name_at: 1.3.6.1.4.1.2021.13.16.4.1.2.*
    id_at: [1.3.6.1.4.1.2021.13.16.4.1.2.*]
    when: { 1.3.6.1.4.1.2021.13.16.4.1.3.*: { min: 0, max: 2147483647 } }
    entry: { oid: 1.3.6.1.4.1.2021.13.16.4.1.3.*, quantity: voltage, unit: V, scale: 0.001 }
