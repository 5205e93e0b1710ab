id: workshop
name: Is the air in the workshop clean?
instruments:
  - type: dust-sensor
    probeInterval: 5s
    parameters: { address: "127.0.0.1:5030" }
    capabilities: { tcp: ["127.0.0.1:5030"] }
requirements:
  - { quantity: dust, unit: ug/m3, max: 50 }
