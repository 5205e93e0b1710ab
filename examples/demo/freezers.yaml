# Three simulated freezers. The third is within its limit, but warm enough for a warning.
id: freezers
name: Plasma freezers
metadata: { tags: [demo] }
protocol: { type: hybrid, phases: [execution] }

instruments:
  - { id: freezer-1, type: thermal, probeInterval: 1s, parameters: { baseline: -32, deviation: 0.4, accuracy: 0.5, precision: 0.1 } }
  - { id: freezer-2, type: thermal, probeInterval: 1s, parameters: { baseline: -30.5, deviation: 0.3, accuracy: 0.5, precision: 0.1 } }
  - { id: freezer-3, type: thermal, probeInterval: 1s, parameters: { baseline: -22.4, deviation: 0.2, accuracy: 0.5, precision: 0.1 } }

requirements:
  - quantity: temperature
    unit: Cel
    min: -40
    max: -20
    warning: { max: -25 }
    of: each_instrument
    max_gap: 1min
    alarm: { delay: 3s }
