id: supply-sweep
name: Does the supply follow its setpoint?
inputs:
  serial: { type: string }
instruments:
  - id: supply
    type: scpi
    parameters: { address: "127.0.0.1:15030" }
    capabilities: { tcp: ["127.0.0.1:15030"] }
  - id: meter
    type: scpi
    parameters:
      address: "127.0.0.1:15031"
      queries: [{ ask: "READ?", quantity: voltage, unit: V, accuracy: 0.002 }]
    capabilities: { tcp: ["127.0.0.1:15031"] }
protocol:
  type: sequential
  phases:
    - name: sweep
      for_each: { setpoint: { values: [1, 2, 5], unit: V } }
      steps:
        - { name: set, type: diagnostic, instrument: supply, parameters: { commands: ["VOLT {{setpoint}}", "OUTP ON"] } }
        - { name: read, type: measurement, instrument: meter, wait: 200ms }
    - name: end
      steps:
        - { name: switch-off, type: cleanup, instrument: supply, parameters: { commands: ["OUTP OFF"] } }
derived: [{ quantity: error, unit: V, expression: voltage - setpoint }]
requirements: [{ quantity: error, unit: V, min: -0.05, max: 0.05 }]
