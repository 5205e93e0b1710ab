# The GUDEADS MIBs. Each model has its own subtree.
name: Gude
values:
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.1.1.3.2.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.1.1.3.2.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.23.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.23.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.35.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.35.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.40.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.40.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.41.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.41.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.43.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.43.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.44.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.44.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.50.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.50.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.52.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.52.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.54.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.54.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.56.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.56.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.58.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.58.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.60.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.60.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.61.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.61.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.62.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.62.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.64.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.64.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.65.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.65.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.66.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.66.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.67.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.67.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.68.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.68.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.69.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.69.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
  - name: Temperature *
    entry: { oid: 1.3.6.1.4.1.28507.70.1.6.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-9999] }
  - name: Humidity *
    entry: { oid: 1.3.6.1.4.1.28507.70.1.6.1.1.3.*, quantity: humidity, unit: "%", scale: 0.1, invalid: [-9999] }
