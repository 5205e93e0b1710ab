# DATA-DOMAIN-MIB and ISILON-MIB.
name: Dell Data Domain and Isilon
values:
  # Old firmware has one column fewer, and its fifth is the status.
  - name: Temperature *
    name_at: 1.3.6.1.4.1.19746.1.1.2.1.1.1.4.*
    when: { 1.3.6.1.4.1.19746.1.1.2.1.1.1.6.*: { min: 0, max: 4 } }
    entry:
      oid: 1.3.6.1.4.1.19746.1.1.2.1.1.1.5.*
      quantity: temperature
      unit: Cel
      status: { 1.3.6.1.4.1.19746.1.1.2.1.1.1.6.*: [1, 3, 4] }
  # The rows with negative numbers are margins to a chip's limit.
  - name: Temperature *
    name_at: 1.3.6.1.4.1.12124.2.54.1.3.*
    when: { 1.3.6.1.4.1.12124.2.54.1.4.*: { min: 1, max: 200 } }
    entry: { oid: 1.3.6.1.4.1.12124.2.54.1.4.*, quantity: temperature, unit: Cel, invalid: [0] }
