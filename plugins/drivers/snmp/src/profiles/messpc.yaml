# BETTER-NETWORKS-ETHERNETBOX-MIB.
name: MessPC Ethernetbox
values:
  - name: Probe *
    name_at: 1.3.6.1.4.1.14848.2.1.2.1.2.*
    when: { 1.3.6.1.4.1.14848.2.1.2.1.3.*: [1] }
    entry:
      oid: 1.3.6.1.4.1.14848.2.1.2.1.5.*
      quantity: temperature
      unit_at: 1.3.6.1.4.1.14848.2.1.1.3.0
      units: { "0": Cel, "1": "[degF]", "2": K }
      scale: 0.1
      status: { 1.3.6.1.4.1.14848.2.1.2.1.7.*: [1] }
  - name: Probe *
    name_at: 1.3.6.1.4.1.14848.2.1.2.1.2.*
    when: { 1.3.6.1.4.1.14848.2.1.2.1.3.*: [3] }
    entry:
      oid: 1.3.6.1.4.1.14848.2.1.2.1.5.*
      quantity: humidity
      unit: "%"
      scale: 0.1
      status: { 1.3.6.1.4.1.14848.2.1.2.1.7.*: [1] }
