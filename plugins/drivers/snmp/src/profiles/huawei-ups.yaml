# Some of Huawei's cards fill UPS-MIB with the scales of HUAWEI-UPS-MIB. The size of the output voltage shows that.
# This file must sort before ups.yaml.
name: Huawei UPS
values:
  - name: Input frequency *
    when:
      1.3.6.1.4.1.2011.6.174.1.2.100.1.1.1: { min: 0, max: 255 }
      1.3.6.1.2.1.33.1.4.4.1.2.1: { min: 1000, max: 5000 }
    entry: { oid: 1.3.6.1.2.1.33.1.3.3.1.2.*, quantity: frequency, unit: Hz, scale: 0.01, invalid: [-1] }
  - name: Input voltage *
    when:
      1.3.6.1.4.1.2011.6.174.1.2.100.1.1.1: { min: 0, max: 255 }
      1.3.6.1.2.1.33.1.4.4.1.2.1: { min: 1000, max: 5000 }
    entry: { oid: 1.3.6.1.2.1.33.1.3.3.1.3.*, quantity: voltage, unit: V, scale: 0.1, invalid: [-1] }
  - name: Output voltage *
    when:
      1.3.6.1.4.1.2011.6.174.1.2.100.1.1.1: { min: 0, max: 255 }
      1.3.6.1.2.1.33.1.4.4.1.2.1: { min: 1000, max: 5000 }
    entry: { oid: 1.3.6.1.2.1.33.1.4.4.1.2.*, quantity: voltage, unit: V, scale: 0.1, invalid: [-1] }
  - name: Output power *
    when:
      1.3.6.1.4.1.2011.6.174.1.2.100.1.1.1: { min: 0, max: 255 }
      1.3.6.1.2.1.33.1.4.4.1.2.1: { min: 1000, max: 5000 }
    entry: { oid: 1.3.6.1.2.1.33.1.4.4.1.4.*, quantity: power, unit: kW, scale: 0.1, invalid: [-1] }
