# SPAGENT-MIB. That the raw temperature is in tenths is known from other monitoring tools.
name: AKCP sensorProbe and securityProbe
values:
  - name: Temperature * in tenths
    name_at: 1.3.6.1.4.1.3854.1.2.2.1.16.1.1.*
    entry:
      oid: 1.3.6.1.4.1.3854.1.2.2.1.16.1.14.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.3854.1.2.2.1.16.1.12.*
      units: { "0": "[degF]", "1": Cel }
      scale: 0.1
      status:
        1.3.6.1.4.1.3854.1.2.2.1.16.1.4.*: [2, 3, 4, 5, 6]
        1.3.6.1.4.1.3854.1.2.2.1.16.1.5.*: [1]
  - name: Temperature *
    name_at: 1.3.6.1.4.1.3854.1.2.2.1.16.1.1.*
    entry:
      oid: 1.3.6.1.4.1.3854.1.2.2.1.16.1.3.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.3854.1.2.2.1.16.1.12.*
      units: { "0": "[degF]", "1": Cel }
      status:
        1.3.6.1.4.1.3854.1.2.2.1.16.1.4.*: [2, 3, 4, 5, 6]
        1.3.6.1.4.1.3854.1.2.2.1.16.1.5.*: [1]
  - name: Humidity *
    name_at: 1.3.6.1.4.1.3854.1.2.2.1.17.1.1.*
    entry:
      oid: 1.3.6.1.4.1.3854.1.2.2.1.17.1.3.*
      quantity: humidity
      unit: "%"
      status:
        1.3.6.1.4.1.3854.1.2.2.1.17.1.4.*: [2, 3, 4, 5, 6]
        1.3.6.1.4.1.3854.1.2.2.1.17.1.5.*: [1]
  - name: Temperature *
    name_at: 1.3.6.1.4.1.3854.3.5.2.1.2.*
    entry:
      oid: 1.3.6.1.4.1.3854.3.5.2.1.4.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.3854.3.5.2.1.5.*
      status: { 1.3.6.1.4.1.3854.3.5.2.1.6.*: [2, 3, 4, 5, 6] }
  - name: Humidity *
    name_at: 1.3.6.1.4.1.3854.3.5.3.1.2.*
    entry:
      oid: 1.3.6.1.4.1.3854.3.5.3.1.4.*
      quantity: humidity
      unit: "%"
      status: { 1.3.6.1.4.1.3854.3.5.3.1.6.*: [2, 3, 4, 5, 6] }
