# PowerNet-MIB: rPDU and rPDU2.
name: APC rack PDU
values:
  - name: Probe *
    name_at: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.3.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.8.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      status:
        1.3.6.1.4.1.318.1.1.26.10.2.2.1.6.*: [2]
        1.3.6.1.4.1.318.1.1.26.10.2.2.1.9.*: [2, 3, 4, 5, 6]
  - name: Probe * humidity
    name_at: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.3.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.10.*
      quantity: humidity
      unit: "%"
      invalid: [-1]
      status:
        1.3.6.1.4.1.318.1.1.26.10.2.2.1.6.*: [2]
        1.3.6.1.4.1.318.1.1.26.10.2.2.1.11.*: [2, 3, 4, 5, 6]
  - name: Power *
    entry: { oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.5.*, quantity: power, unit: kW, scale: 0.01, invalid: [-1] }
  - name: Current of phase *
    entry: { oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.5.*, quantity: current, unit: A, scale: 0.1, invalid: [-1] }
  - name: Voltage of phase *
    entry: { oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.6.*, quantity: voltage, unit: V, invalid: [-1] }
  - name: Current of phase or bank *
    entry: { oid: 1.3.6.1.4.1.318.1.1.12.2.3.1.1.2.*, quantity: current, unit: A, scale: 0.1 }
