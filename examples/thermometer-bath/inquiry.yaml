id: thermometer-bath
name: What are the errors of the thermometer?
inputs:
  serial: { type: string }
instruments:
  - id: bath
    type: scpi
    parameters: { address: "127.0.0.1:15032" }
    capabilities: { tcp: ["127.0.0.1:15032"] }
  - id: standard
    type: scpi
    parameters: { address: "127.0.0.1:15033", queries: [{ ask: "READ?", quantity: temperature, unit: Cel }] }
    capabilities: { tcp: ["127.0.0.1:15033"] }
    calibration:
      certificate: T-2026-0311
      serial: R-1044
      date: 2026-03-11
      points: [{ at: 0, correction: 0.004, U: 0.01 }, { at: 100, correction: -0.012, U: 0.02 }]
  - id: thermometer
    type: scpi
    parameters: { address: "127.0.0.1:15034", queries: [{ ask: "READ?", quantity: temperature, unit: Cel }] }
    capabilities: { tcp: ["127.0.0.1:15034"] }
protocol:
  type: sequential
  phases:
    - name: sweep
      for_each: { setpoint: { values: [10, 50, 90], unit: Cel } }
      steps:
        - { name: set, type: diagnostic, instrument: bath, parameters: { commands: ["TEMP {{setpoint}}", "HEAT ON"] } }
        # The simulated bath settles within a second. A real one needs `for: 5m` and `timeout: 1h`.
        - name: settle
          type: measurement
          instrument: standard
          stable: { quantity: temperature, within: 0.01, for: 1s, timeout: 1m }
        - { name: read, type: measurement, instrument: thermometer }
    - name: end
      steps:
        - { name: switch-off, type: cleanup, instrument: bath, parameters: { commands: ["HEAT OFF"] } }
reporting:
  artifacts:
    - type: calibration_certificate
      parameters:
        instrument: thermometer
        reference: standard
        quantity: temperature
        unit: Cel
        resolution: 0.01
        repeatability: 0.008
        contributions: { Uniformity of the bath: 0.006 }
        laboratory: Example Metrology, 1 Main Street, Springfield
        customer: Cold Stores Ltd, 7 Dock Road, Springfield
        item: Simulated Pt100 thermometer, undamaged
        method: Comparison in a stirred bath
        conditions: 23 ± 2 °C
        authorized_by: A. Miller, head of the laboratory
