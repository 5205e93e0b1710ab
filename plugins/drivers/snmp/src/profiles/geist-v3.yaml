# GEIST-MIB-V3. A setting turns whole degrees into tenths. An agent without that setting has whole degrees.
name: Geist, version 3
values:
  - name: Internal sensor *
    name_at: 1.3.6.1.4.1.21239.2.2.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.2.1.2.*]
    when: { 1.3.6.1.4.1.21239.2.1.9.0: [1] }
    entry:
      oid: 1.3.6.1.4.1.21239.2.2.1.5.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.2.2.1.4.*: [1] }
  - name: Internal sensor *
    name_at: 1.3.6.1.4.1.21239.2.2.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.2.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.2.1.5.*
      quantity: temperature
      unit: Cel
      status:
        1.3.6.1.4.1.21239.2.2.1.4.*: [1]
        1.3.6.1.4.1.21239.2.1.9.0: [0]
  - name: Internal sensor * humidity
    name_at: 1.3.6.1.4.1.21239.2.2.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.2.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.2.1.7.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.21239.2.2.1.4.*: [1] }
  - name: Probe *
    name_at: 1.3.6.1.4.1.21239.2.4.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.4.1.2.*]
    when: { 1.3.6.1.4.1.21239.2.1.9.0: [1] }
    entry:
      oid: 1.3.6.1.4.1.21239.2.4.1.5.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.2.4.1.4.*: [1] }
  - name: Probe *
    name_at: 1.3.6.1.4.1.21239.2.4.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.4.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.4.1.5.*
      quantity: temperature
      unit: Cel
      status:
        1.3.6.1.4.1.21239.2.4.1.4.*: [1]
        1.3.6.1.4.1.21239.2.1.9.0: [0]
  - name: Airflow sensor *
    name_at: 1.3.6.1.4.1.21239.2.5.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.5.1.2.*]
    when: { 1.3.6.1.4.1.21239.2.1.9.0: [1] }
    entry:
      oid: 1.3.6.1.4.1.21239.2.5.1.5.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.2.5.1.4.*: [1] }
  - name: Airflow sensor *
    name_at: 1.3.6.1.4.1.21239.2.5.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.5.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.5.1.5.*
      quantity: temperature
      unit: Cel
      status:
        1.3.6.1.4.1.21239.2.5.1.4.*: [1]
        1.3.6.1.4.1.21239.2.1.9.0: [0]
  - name: Airflow sensor * humidity
    name_at: 1.3.6.1.4.1.21239.2.5.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.5.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.5.1.8.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.21239.2.5.1.4.*: [1] }
  - name: Dew point sensor *
    name_at: 1.3.6.1.4.1.21239.2.17.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.17.1.2.*]
    when: { 1.3.6.1.4.1.21239.2.1.9.0: [1] }
    entry:
      oid: 1.3.6.1.4.1.21239.2.17.1.5.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.2.17.1.4.*: [1] }
  - name: Dew point sensor *
    name_at: 1.3.6.1.4.1.21239.2.17.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.17.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.17.1.5.*
      quantity: temperature
      unit: Cel
      status:
        1.3.6.1.4.1.21239.2.17.1.4.*: [1]
        1.3.6.1.4.1.21239.2.1.9.0: [0]
  - name: Dew point sensor * humidity
    name_at: 1.3.6.1.4.1.21239.2.17.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.17.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.17.1.7.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.21239.2.17.1.4.*: [1] }
  - name: T3HD sensor *
    name_at: 1.3.6.1.4.1.21239.2.31.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.31.1.2.*]
    when: { 1.3.6.1.4.1.21239.2.1.9.0: [1] }
    entry:
      oid: 1.3.6.1.4.1.21239.2.31.1.6.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.2.31.1.4.*: [1] }
  - name: T3HD sensor *
    name_at: 1.3.6.1.4.1.21239.2.31.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.31.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.31.1.6.*
      quantity: temperature
      unit: Cel
      status:
        1.3.6.1.4.1.21239.2.31.1.4.*: [1]
        1.3.6.1.4.1.21239.2.1.9.0: [0]
  - name: T3HD sensor * humidity
    name_at: 1.3.6.1.4.1.21239.2.31.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.31.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.31.1.8.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.21239.2.31.1.4.*: [1] }
  - name: THD sensor *
    name_at: 1.3.6.1.4.1.21239.2.32.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.32.1.2.*]
    when: { 1.3.6.1.4.1.21239.2.1.9.0: [1] }
    entry:
      oid: 1.3.6.1.4.1.21239.2.32.1.5.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      status: { 1.3.6.1.4.1.21239.2.32.1.4.*: [1] }
  - name: THD sensor *
    name_at: 1.3.6.1.4.1.21239.2.32.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.32.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.32.1.5.*
      quantity: temperature
      unit: Cel
      status:
        1.3.6.1.4.1.21239.2.32.1.4.*: [1]
        1.3.6.1.4.1.21239.2.1.9.0: [0]
  - name: THD sensor * humidity
    name_at: 1.3.6.1.4.1.21239.2.32.1.3.*
    id_at: [1.3.6.1.4.1.21239.2.32.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.21239.2.32.1.7.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.21239.2.32.1.4.*: [1] }
