# JUNIPER-MIB. A part without a thermometer answers 0.
name: Juniper
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.2636.3.1.13.1.5.*
    when: { 1.3.6.1.4.1.2636.3.1.13.1.7.*: { min: 1, max: 200 } }
    entry: { oid: 1.3.6.1.4.1.2636.3.1.13.1.7.*, quantity: temperature, unit: Cel, invalid: [0] }
