# RITTAL-CMC-III-MIB. One table has all variables. Those of type 2 are measured, and their text ends in the unit.
name: Rittal CMC III
values:
  - name: Variable *
    name_at: 1.3.6.1.4.1.2606.7.4.2.2.1.3.*
    when:
      1.3.6.1.4.1.2606.7.4.2.2.1.4.*: [2]
      1.3.6.1.4.1.2606.7.4.2.2.1.5.*: [degree C, degree F, °C, °F]
    entry:
      oid: 1.3.6.1.4.1.2606.7.4.2.2.1.10.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.2606.7.4.2.2.1.5.*
      status: { 1.3.6.1.4.1.2606.7.4.2.2.1.14.*: [2, 3, 4, 5] }
  - name: Variable *
    name_at: 1.3.6.1.4.1.2606.7.4.2.2.1.3.*
    when:
      1.3.6.1.4.1.2606.7.4.2.2.1.4.*: [2]
      1.3.6.1.4.1.2606.7.4.2.2.1.5.*: ["%"]
    entry:
      oid: 1.3.6.1.4.1.2606.7.4.2.2.1.10.*
      quantity: percentage
      unit: "%"
      status: { 1.3.6.1.4.1.2606.7.4.2.2.1.14.*: [2, 3, 4, 5] }
