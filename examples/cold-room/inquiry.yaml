# Is the cold room fit for storage, all the time? A thermometer and a hygrometer are asked again and again.
version: "1.0"
id: cold-room
name: The cold room, all the time
kind: COMPLIANCE

metadata:
  author: Inquisitor examples
  description: Temperature and humidity of a cold room, observed until somebody cancels it
  created: "2026-11-24T00:00:00Z"
  tags: [cold-room, continuous]

protocol:
  type: hybrid
  phases: [initialization, execution, analysis, reporting]

# Without a substrate, the instruments simulate a room. The data sheets say ± 0.3 K and ± 2 %.
instruments:
  - id: thermometer
    type: thermal
    probeInterval: 1s
    parameters: { baseline: 5, deviation: 0.2, accuracy: 0.3, precision: 0.01 }
  - id: hygrometer
    type: humidity
    probeInterval: 2s
    parameters: { baseline: 50, deviation: 0.5, accuracy: 2 }

requirements:
  - id: storage
    quantity: temperature
    unit: Cel
    min: 2
    max: 8
    warning: { min: 3, max: 7 }
    max_gap: 1min
    # A real room would wait for minutes, so that an open door raises no alarm.
    alarm: { delay: 3s, hysteresis: 0.5 }

# Each day gets its own finding and reports.
period: day
time_zone: Europe/Berlin

execution:
  concurrency: { max_workers: 2 }
  history: 60

falsification:
  axioms:
    - { quantity: temperature, unit: Cel, min: -40, max: 60 }

analysis:
  visualizations:
    - { type: time_series, parameters: { quantity: temperature } }

reporting:
  artifacts:
    - { type: executive_summary }
    - { type: compliance_report, format: pdf }
