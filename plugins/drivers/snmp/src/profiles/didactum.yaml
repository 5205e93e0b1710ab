# DIDACTUM-SYSTEM-MIB and SKYCONTROL-SYSTEM-MIB, with the types and statuses that Checkmk knows.
name: Didactum and Vutlan
values:
  - name: Sensor * (if the device is set to °C)
    name_at: 1.3.6.1.4.1.46501.5.2.1.5.*
    when: { 1.3.6.1.4.1.46501.5.2.1.4.*: [temperature] }
    entry:
      oid: 1.3.6.1.4.1.46501.5.2.1.7.*
      quantity: temperature
      unit: Cel
      status: { 1.3.6.1.4.1.46501.5.2.1.6.*: [normal, warning, low warning, high warning, alarm, low alarm, high alarm] }
  - name: Sensor *
    name_at: 1.3.6.1.4.1.46501.5.2.1.5.*
    when: { 1.3.6.1.4.1.46501.5.2.1.4.*: [humidity] }
    entry:
      oid: 1.3.6.1.4.1.46501.5.2.1.7.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.46501.5.2.1.6.*: [normal, warning, low warning, high warning, alarm, low alarm, high alarm] }
  - name: Sensor * (if the device is set to °C)
    name_at: 1.3.6.1.4.1.39052.5.2.1.6.*
    when: { 1.3.6.1.4.1.39052.5.2.1.5.*: [temperature] }
    entry:
      oid: 1.3.6.1.4.1.39052.5.2.1.8.*
      quantity: temperature
      unit: Cel
      status: { 1.3.6.1.4.1.39052.5.2.1.7.*: [normal, warning, low warning, high warning, alarm, low alarm, high alarm] }
  - name: Sensor *
    name_at: 1.3.6.1.4.1.39052.5.2.1.6.*
    when: { 1.3.6.1.4.1.39052.5.2.1.5.*: [humidity] }
    entry:
      oid: 1.3.6.1.4.1.39052.5.2.1.8.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.39052.5.2.1.7.*: [normal, warning, low warning, high warning, alarm, low alarm, high alarm] }
