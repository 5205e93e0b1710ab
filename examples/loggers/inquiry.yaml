name: Shipment
instruments:
  - { type: thermal, source: "logger-*.csv", parameters: { accuracy: 0.5 } }
requirements:
  - { quantity: temperature, unit: Cel, min: 2, max: 8, of: each_instrument }
