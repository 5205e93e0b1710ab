# PowerNet-MIB: the status tables em, iem, ems, mem and wirelessSensor.
name: APC environmental monitors
values:
  - name: External probe *
    name_at: 1.3.6.1.4.1.318.1.1.10.1.3.3.1.2.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.1.3.3.1.4.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.318.1.1.10.1.3.3.1.5.*
      units: { "1": Cel, "2": "[degF]" }
      status: { 1.3.6.1.4.1.318.1.1.10.1.3.3.1.3.*: [2] }
  - name: External probe * humidity
    name_at: 1.3.6.1.4.1.318.1.1.10.1.3.3.1.2.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.1.3.3.1.6.*
      quantity: humidity
      unit: "%"
      invalid: [-1, 0]
      status: { 1.3.6.1.4.1.318.1.1.10.1.3.3.1.3.*: [2] }
  - name: Probe *
    name_at: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.2.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.4.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.5.*
      units: { "1": Cel, "2": "[degF]" }
      status: { 1.3.6.1.4.1.318.1.1.10.2.3.2.1.3.*: [2] }
  - name: Probe * humidity
    name_at: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.2.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.6.*
      quantity: humidity
      unit: "%"
      invalid: [-1, 0]
      status: { 1.3.6.1.4.1.318.1.1.10.2.3.2.1.3.*: [2] }
  - name: Probe *
    name_at: 1.3.6.1.4.1.318.1.1.10.3.13.1.1.2.*
    id_at: [1.3.6.1.4.1.318.1.1.10.3.13.1.1.9.*]
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.3.13.1.1.3.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.318.1.1.10.3.12.11.0
      units: { "1": Cel, "2": "[degF]" }
      status: { 1.3.6.1.4.1.318.1.1.10.3.13.1.1.10.*: [2] }
  - name: Probe * humidity
    name_at: 1.3.6.1.4.1.318.1.1.10.3.13.1.1.2.*
    id_at: [1.3.6.1.4.1.318.1.1.10.3.13.1.1.9.*]
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.3.13.1.1.6.*
      quantity: humidity
      unit: "%"
      invalid: [-1, 0]
      status: { 1.3.6.1.4.1.318.1.1.10.3.13.1.1.10.*: [2] }
  - name: Sensor *
    name_at: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.3.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.5.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.318.1.1.10.4.2.1.0
      units: { "1": Cel, "2": "[degF]" }
      status: { 1.3.6.1.4.1.318.1.1.10.4.2.3.1.7.*: [2] }
  # Both objects for the unit show the same preference of the system.
  - name: Sensor *
    name_at: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.3.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.5.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.318.1.1.10.3.12.11.0
      units: { "1": Cel, "2": "[degF]" }
      status: { 1.3.6.1.4.1.318.1.1.10.4.2.3.1.7.*: [2] }
  - name: Sensor * in tenths
    name_at: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.3.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.9.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.318.1.1.10.4.2.1.0
      units: { "1": Cel, "2": "[degF]" }
      scale: 0.1
      status: { 1.3.6.1.4.1.318.1.1.10.4.2.3.1.7.*: [2] }
  - name: Sensor * humidity
    name_at: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.3.*
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.6.*
      quantity: humidity
      unit: "%"
      invalid: [-1, 0]
      status: { 1.3.6.1.4.1.318.1.1.10.4.2.3.1.7.*: [2] }
  - name: Wireless sensor *
    name_at: 1.3.6.1.4.1.318.1.1.10.5.1.1.1.3.*
    id_at: [1.3.6.1.4.1.318.1.1.10.5.1.1.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.5.1.1.1.5.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.318.1.1.10.3.12.11.0
      units: { "1": Cel, "2": "[degF]" }
      scale: 0.1
      status: { 1.3.6.1.4.1.318.1.1.10.5.1.1.1.11.*: [1] }
  - name: Wireless sensor * humidity
    name_at: 1.3.6.1.4.1.318.1.1.10.5.1.1.1.3.*
    id_at: [1.3.6.1.4.1.318.1.1.10.5.1.1.1.2.*]
    entry:
      oid: 1.3.6.1.4.1.318.1.1.10.5.1.1.1.8.*
      quantity: humidity
      unit: "%"
      invalid: [-1, 0]
      status: { 1.3.6.1.4.1.318.1.1.10.5.1.1.1.11.*: [1] }
