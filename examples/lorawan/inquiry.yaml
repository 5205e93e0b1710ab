# Does a greenhouse stay between 15 and 30 °C? Its sensor sends frames of six bytes.
id: greenhouse
name: A greenhouse with a LoRaWAN sensor

substrate:
  source:
    type: push
    parameters:
      # `value` gets the whole message, and `time` the time of its arrival.
      types: { value: bytes, time: timestamp }

instruments:
  - { id: sensor, type: lorawan-sensor, probeInterval: 1s }

requirements:
  - { id: climate, quantity: temperature, unit: Cel, min: 15, max: 30, max_gap: 20min }
