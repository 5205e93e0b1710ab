id: price-feeds
name: What does a share of ACME cost?
protocol: { type: parallel, phases: [execution] }

# The time of a quote is the feed's own, so a repeated old quote does not count as a fresh one.
instruments:
  - id: north
    type: table
    probeInterval: 500ms
    source: { type: stream, url: "ws://127.0.0.1:15030/north", parameters: { subscribe: { symbol: ACME }, window: 500ms } }
    parameters: { value: price, time: time, quantity: price, unit: USD, accuracy: 0.02 }
  - id: east
    type: table
    probeInterval: 500ms
    source: { type: stream, url: "ws://127.0.0.1:15030/east", parameters: { subscribe: { symbol: ACME }, window: 500ms } }
    parameters: { value: price, time: time, quantity: price, unit: USD, accuracy: 0.02 }
  - id: west
    type: table
    probeInterval: 500ms
    source: { type: stream, url: "ws://127.0.0.1:15030/west", parameters: { subscribe: { symbol: ACME }, window: 500ms } }
    parameters: { value: price, time: time, quantity: price, unit: USD, accuracy: 0.02 }

falsification:
  axioms:
    - { quantity: price, unit: USD, agree_within: 0.25, of: median }
arbitration: { max_faulty: 1 }
requirements:
  # The price on which the feeds agree.
  - { id: price, quantity: price, unit: USD, min: 95, max: 105, of: consensus, max_gap: 3s, instruments: [north, east, west] }
  # An alarm for each feed that is stale, or far from the others.
  - id: feeds
    quantity: price
    unit: USD
    min: 95
    max: 105
    of: each_instrument
    max_gap: 3s
    instruments: [north, east, west]
    alarm: { agree_within: 0.25 }
