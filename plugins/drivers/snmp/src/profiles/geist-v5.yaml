# GEIST-IMD-MIB and VERTIV-V5-MIB.
name: Geist and Vertiv PDU
values:
  - name: Probe *
    name_at: 1.3.6.1.4.1.21239.5.2.4.1.3.*
    id_at: [1.3.6.1.4.1.21239.5.2.4.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.4.1.5.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.21239.5.2.1.7.0
      units: { "0": "[degF]", "1": Cel }
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.5.2.4.1.4.*: [1] }
  - name: Airflow sensor *
    name_at: 1.3.6.1.4.1.21239.5.2.5.1.3.*
    id_at: [1.3.6.1.4.1.21239.5.2.5.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.5.1.5.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.21239.5.2.1.7.0
      units: { "0": "[degF]", "1": Cel }
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.5.2.5.1.4.*: [1] }
  - name: Airflow sensor * humidity
    name_at: 1.3.6.1.4.1.21239.5.2.5.1.3.*
    id_at: [1.3.6.1.4.1.21239.5.2.5.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.5.1.7.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.21239.5.2.5.1.4.*: [1] }
  - name: Dew point sensor *
    name_at: 1.3.6.1.4.1.21239.5.2.6.1.3.*
    id_at: [1.3.6.1.4.1.21239.5.2.6.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.6.1.5.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.21239.5.2.1.7.0
      units: { "0": "[degF]", "1": Cel }
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.5.2.6.1.4.*: [1] }
  - name: Dew point sensor * humidity
    name_at: 1.3.6.1.4.1.21239.5.2.6.1.3.*
    id_at: [1.3.6.1.4.1.21239.5.2.6.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.6.1.6.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.21239.5.2.6.1.4.*: [1] }
  - name: THD sensor *
    name_at: 1.3.6.1.4.1.21239.5.2.9.1.3.*
    id_at: [1.3.6.1.4.1.21239.5.2.9.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.9.1.5.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.21239.5.2.1.7.0
      units: { "0": "[degF]", "1": Cel }
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.5.2.9.1.4.*: [1] }
  - name: THD sensor * humidity
    name_at: 1.3.6.1.4.1.21239.5.2.9.1.3.*
    id_at: [1.3.6.1.4.1.21239.5.2.9.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.9.1.6.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.21239.5.2.9.1.4.*: [1] }
  # The status 2 means that a part is unavailable. Each external probe has a status of its own.
  - name: T3HD sensor *
    name_at: 1.3.6.1.4.1.21239.5.2.8.1.3.*
    id_at: [1.3.6.1.4.1.21239.5.2.8.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.8.1.6.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.21239.5.2.1.7.0
      units: { "0": "[degF]", "1": Cel }
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.5.2.8.1.4.*: [1, 2] }
  - name: T3HD sensor * humidity
    name_at: 1.3.6.1.4.1.21239.5.2.8.1.3.*
    id_at: [1.3.6.1.4.1.21239.5.2.8.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.8.1.7.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.21239.5.2.8.1.4.*: [1, 2] }
  - name: T3HD sensor * probe A
    name_at: 1.3.6.1.4.1.21239.5.2.8.1.10.*
    id_at: [1.3.6.1.4.1.21239.5.2.8.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.8.1.11.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.21239.5.2.1.7.0
      units: { "0": "[degF]", "1": Cel }
      scale: 0.1
      status:
        1.3.6.1.4.1.21239.5.2.8.1.4.*: [1, 2]
        1.3.6.1.4.1.21239.5.2.8.1.9.*: [1]
  - name: T3HD sensor * probe B
    name_at: 1.3.6.1.4.1.21239.5.2.8.1.13.*
    id_at: [1.3.6.1.4.1.21239.5.2.8.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.5.2.8.1.14.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.21239.5.2.1.7.0
      units: { "0": "[degF]", "1": Cel }
      scale: 0.1
      status:
        1.3.6.1.4.1.21239.5.2.8.1.4.*: [1, 2]
        1.3.6.1.4.1.21239.5.2.8.1.12.*: [1]
