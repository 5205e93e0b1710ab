id: meters
name: Energy meters
instruments:
  - type: modbus
    targets: meters.csv
    probeInterval: 5s
    labels: { location: "{{location}}" }
    counters: [energy]
    parameters:
      address: "{{address}}"
      registers:
        - { at: 0, type: uint32, scale: 0.001, quantity: energy, unit: kWh }
        - { at: 2, type: uint32, quantity: power, unit: W }
