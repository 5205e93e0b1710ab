name: Was the fridge cold?
inputs:
  serial: { type: string }
instruments:
  - { type: table, id: logger, source: fridge.csv, parameters: { value: temperature, unit: Cel, accuracy: 0.5 } }
