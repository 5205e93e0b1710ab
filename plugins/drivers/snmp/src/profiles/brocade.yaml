# SW-MIB and FOUNDRY-SN-AGENT-MIB.
name: Brocade and Foundry
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.1588.2.1.1.1.1.22.1.5.*
    when: { 1.3.6.1.4.1.1588.2.1.1.1.1.22.1.2.*: [1] }
    entry:
      oid: 1.3.6.1.4.1.1588.2.1.1.1.1.22.1.4.*
      quantity: temperature
      unit: Cel
      invalid: [-2147483648]
      status: { 1.3.6.1.4.1.1588.2.1.1.1.1.22.1.3.*: [3, 4, 5] }
  - name: Chassis temperature
    entry: { oid: 1.3.6.1.4.1.1991.1.1.1.1.18.0, quantity: temperature, unit: Cel, scale: 0.5, invalid: [0] }
  - name: Temperature *
    name_at: 1.3.6.1.4.1.1991.1.1.2.13.1.1.3.*
    entry: { oid: 1.3.6.1.4.1.1991.1.1.2.13.1.1.4.*, quantity: temperature, unit: Cel, scale: 0.5, invalid: [0] }
