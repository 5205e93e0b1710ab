name: Does the supply give 5 V?
inputs:
  serial: { type: string, default: SN1 }
  loaded: { type: boolean, default: false }
instruments:
  - id: supply
    type: scpi
    parameters:
      address: "127.0.0.1:PORT"
      timeout: 60
      queries: [{ ask: "READ?", quantity: voltage, unit: V, accuracy: 0.002 }]
    capabilities: { tcp: ["127.0.0.1:PORT"] }
protocol:
  type: sequential
  phases:
    - name: test
      for_each: { channel: { values: ["01"] } }
      steps:
        - { name: switch-on, type: diagnostic, instrument: supply, parameters: { commands: ["OUTP ON"] } }
        - { name: read, type: measurement, instrument: supply, wait: WAIT }
    - name: end
      steps:
        - { name: switch-off, type: cleanup, instrument: supply, parameters: { commands: ["OUTP OFF"] } }
requirements: [{ quantity: voltage, unit: V, min: 4.9, max: 5.1 }]
execution: { retry_policy: { max_attempts: 1 } }
