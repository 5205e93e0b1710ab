# Three simulated probes in one incubator. Their combined value is judged.
id: incubator
name: Incubator
metadata: { tags: [demo] }
protocol: { type: hybrid, phases: [execution] }

instruments:
  - { id: left, type: thermal, probeInterval: 1s, parameters: { baseline: 37.02, deviation: 0.06, accuracy: 0.2, precision: 0.01 } }
  - { id: middle, type: thermal, probeInterval: 1s, parameters: { baseline: 36.98, deviation: 0.06, accuracy: 0.2, precision: 0.01 } }
  - { id: right, type: thermal, probeInterval: 1s, parameters: { baseline: 37.05, deviation: 0.06, accuracy: 0.2, precision: 0.01 } }

requirements:
  - { quantity: temperature, unit: Cel, min: 36, max: 38, of: consensus, max_gap: 1min, alarm: { delay: 3s } }
