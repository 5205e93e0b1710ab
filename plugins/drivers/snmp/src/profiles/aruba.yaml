# ARUBAWIRED-TEMPSENSOR-MIB, with the statuses of the maker's monitoring scripts.
name: Aruba CX
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.47196.4.1.1.3.11.3.1.1.5.*
    entry:
      oid: 1.3.6.1.4.1.47196.4.1.1.3.11.3.1.1.7.*
      quantity: temperature
      unit: Cel
      scale: 0.001
      status: { 1.3.6.1.4.1.47196.4.1.1.3.11.3.1.1.6.*: [normal, warning, min, max, low_critical, critical, emergency] }
