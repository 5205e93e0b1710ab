version: "1.0"
id: tank
name: Is there enough water in the tank?
metadata:
  author: The Inquisitor Authors
  description: Three sensors that speak three protocols.

protocol: { type: parallel, phases: [execution] }

instruments:
  - type: modbus
    id: controller
    parameters:
      address: "127.0.0.1:15020"
      registers:
        - { at: 0, table: input, scale: 0.001, quantity: level, unit: m, accuracy: 0.01 }
        - { at: 1, table: input, scale: 0.1, quantity: temperature, unit: Cel, accuracy: 0.5 }
    capabilities: { tcp: ["127.0.0.1:15020"] }
  - type: mqtt
    id: lid
    parameters:
      address: "127.0.0.1:15021"
      window: 10
      stop_after: 5
      topics:
        - { topic: tank/lid, value: /level, time: /at, quantity: level, unit: m, accuracy: 0.02 }
    capabilities: { tcp: ["127.0.0.1:15021"] }
  - type: json
    id: pump
    parameters:
      url: "http://127.0.0.1:15022/"
      values:
        - { value: /tank/level/value, unit_at: /tank/level/unit, quantity: level, accuracy: 2 }
    capabilities: { http: ["127.0.0.1:15022"] }

requirements:
  - { id: reserve, quantity: level, unit: m, min: 1.5, of: consensus, max_gap: 1min, instruments: [controller, lid, pump] }
