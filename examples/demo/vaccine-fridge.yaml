# A simulated fridge that is too warm. It raises an alarm after three seconds.
id: vaccine-fridge
name: Vaccine fridge
metadata: { tags: [demo] }
protocol: { type: hybrid, phases: [execution] }

instruments:
  - { id: middle-shelf, type: thermal, probeInterval: 1s, parameters: { baseline: 9.4, deviation: 0.2, accuracy: 0.3, precision: 0.1 } }

requirements:
  - { quantity: temperature, unit: Cel, min: 2, max: 8, max_gap: 1min, alarm: { delay: 3s } }
