# PowerNet-MIB: the status of the units RC, RP100 and SC.
name: APC InRow
values:
  - name: Rack inlet
    entry: { oid: 1.3.6.1.4.1.318.1.1.13.3.2.2.2.7.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1] }
  - name: Supply air
    entry: { oid: 1.3.6.1.4.1.318.1.1.13.3.2.2.2.9.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1] }
  - name: Return air
    entry: { oid: 1.3.6.1.4.1.318.1.1.13.3.2.2.2.11.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1] }
  - name: Rack inlet
    entry: { oid: 1.3.6.1.4.1.318.1.1.13.3.3.1.2.2.3.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1] }
  - name: Supply air
    entry: { oid: 1.3.6.1.4.1.318.1.1.13.3.3.1.2.2.5.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1] }
  - name: Return air
    entry: { oid: 1.3.6.1.4.1.318.1.1.13.3.3.1.2.2.7.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1] }
  - name: Rack inlet
    entry: { oid: 1.3.6.1.4.1.318.1.1.13.3.4.1.2.7.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1] }
  - name: Supply air
    entry: { oid: 1.3.6.1.4.1.318.1.1.13.3.4.1.2.9.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1] }
  - name: Return air
    entry: { oid: 1.3.6.1.4.1.318.1.1.13.3.4.1.2.11.0, quantity: temperature, unit: Cel, scale: 0.1, invalid: [-1] }
