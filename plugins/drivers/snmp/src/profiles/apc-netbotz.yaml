# NETBOTZ410-MIB and NetBotz50-MIB. An empty port answers 0. The error status does not tell it from a value beyond a
# threshold.
name: APC NetBotz
values:
  - name: Temperature
    name_at: 1.3.6.1.4.1.5528.100.4.1.1.1.4.*
    id_at: [1.3.6.1.4.1.5528.100.4.1.1.1.1.*]
    entry: { oid: 1.3.6.1.4.1.5528.100.4.1.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [0] }
  - name: Humidity
    name_at: 1.3.6.1.4.1.5528.100.4.1.2.1.4.*
    id_at: [1.3.6.1.4.1.5528.100.4.1.2.1.1.*]
    entry: { oid: 1.3.6.1.4.1.5528.100.4.1.2.1.2.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [0] }
  - name: Dew point
    name_at: 1.3.6.1.4.1.5528.100.4.1.3.1.4.*
    id_at: [1.3.6.1.4.1.5528.100.4.1.3.1.1.*]
    entry: { oid: 1.3.6.1.4.1.5528.100.4.1.3.1.2.*, quantity: dew_point, unit: Cel, scale: 0.1, invalid: [0] }
  - name: Temperature
    name_at: 1.3.6.1.4.1.52674.500.4.1.1.1.4.*
    id_at: [1.3.6.1.4.1.52674.500.4.1.1.1.1.*]
    entry: { oid: 1.3.6.1.4.1.52674.500.4.1.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [0] }
  - name: Humidity
    name_at: 1.3.6.1.4.1.52674.500.4.1.2.1.4.*
    id_at: [1.3.6.1.4.1.52674.500.4.1.2.1.1.*]
    entry: { oid: 1.3.6.1.4.1.52674.500.4.1.2.1.2.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [0] }
  - name: Dew point
    name_at: 1.3.6.1.4.1.52674.500.4.1.3.1.4.*
    id_at: [1.3.6.1.4.1.52674.500.4.1.3.1.1.*]
    entry: { oid: 1.3.6.1.4.1.52674.500.4.1.3.1.2.*, quantity: dew_point, unit: Cel, scale: 0.1, invalid: [0] }
