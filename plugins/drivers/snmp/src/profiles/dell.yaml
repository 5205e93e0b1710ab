# IDRAC-MIB-SMIv2.
name: Dell iDRAC
values:
  - name: Temperature *
    name_at: 1.3.6.1.4.1.674.10892.5.4.700.20.1.8.*
    entry:
      oid: 1.3.6.1.4.1.674.10892.5.4.700.20.1.6.*
      quantity: temperature
      unit: Cel
      scale: 0.1
      status: { 1.3.6.1.4.1.674.10892.5.4.700.20.1.5.*: [3, 4, 5, 6, 7, 8, 9] }
