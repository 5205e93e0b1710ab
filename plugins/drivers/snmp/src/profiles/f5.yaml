# F5-BIGIP-SYSTEM-MIB and F5-PLATFORM-STATS-MIB.
name: F5
values:
  - name: Chassis *
    entry: { oid: 1.3.6.1.4.1.3375.2.1.3.2.3.2.1.2.*, quantity: temperature, unit: Cel }
  - name: Processor *
    entry: { oid: 1.3.6.1.4.1.3375.2.1.3.6.2.1.2.*, quantity: temperature, unit: Cel }
  # The MIB has a text in degrees, but some versions of F5OS send a number of tenths.
  - name: Platform temperature
    when: { 1.3.6.1.4.1.12276.1.2.1.3.1.1.2.*: { min: 150, max: 1500 } }
    entry: { oid: 1.3.6.1.4.1.12276.1.2.1.3.1.1.2.*, quantity: temperature, unit: Cel, scale: 0.1 }
  - name: Platform temperature
    when: { 1.3.6.1.4.1.12276.1.2.1.3.1.1.2.*: { min: 1, max: 100 } }
    entry: { oid: 1.3.6.1.4.1.12276.1.2.1.3.1.1.2.*, quantity: temperature, unit: Cel }
