# IT-WATCHDOGS-MIB.
name: IT Watchdogs, version 2
values:
  - name: Internal sensor *
    name_at: 1.3.6.1.4.1.17373.2.2.1.3.*
    id_at: [1.3.6.1.4.1.17373.2.2.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.17373.2.2.1.5.*
      quantity: temperature
      unit: Cel
      status: { 1.3.6.1.4.1.17373.2.2.1.4.*: [1] }
  - name: Internal sensor * humidity
    name_at: 1.3.6.1.4.1.17373.2.2.1.3.*
    id_at: [1.3.6.1.4.1.17373.2.2.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.17373.2.2.1.6.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.17373.2.2.1.4.*: [1] }
  - name: Probe *
    name_at: 1.3.6.1.4.1.17373.2.4.1.3.*
    id_at: [1.3.6.1.4.1.17373.2.4.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.17373.2.4.1.5.*
      quantity: temperature
      unit: Cel
      status: { 1.3.6.1.4.1.17373.2.4.1.4.*: [1] }
