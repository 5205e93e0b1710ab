apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: inquisitor
  namespace: inquisitor-system
  labels:
    app: inquisitor
    app.kubernetes.io/name: inquisitor
    app.kubernetes.io/instance: inquisitor
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/part-of: inquisitor
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: inquisitor
      app.kubernetes.io/instance: inquisitor
      app.kubernetes.io/component: member
  policyTypes: [Ingress, Egress]
  ingress:
    # The API and the metrics.
    - ports:
        - protocol: TCP
          port: 8000
      from:
        - podSelector: {}
    # Members speak to each other on this port alone, in both directions: see the rule of the same port below.
    - ports:
        - protocol: TCP
          port: 4321
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: inquisitor
              app.kubernetes.io/instance: inquisitor
              app.kubernetes.io/component: member
  egress:
    - ports:
        - protocol: TCP
          port: 4321
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: inquisitor
              app.kubernetes.io/instance: inquisitor
              app.kubernetes.io/component: member
    - ports:
        - protocol: UDP
          port: 53
        - protocol: TCP
          port: 53
      to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
        - ipBlock:
            cidr: 169.254.0.0/16
        - ipBlock:
            cidr: 10.0.0.0/8
        - ipBlock:
            cidr: 100.64.0.0/10
        - ipBlock:
            cidr: 172.16.0.0/12
        - ipBlock:
            cidr: 192.168.0.0/16
    - ports:
        - protocol: UDP
          port: 5353
        - protocol: TCP
          port: 5353
      to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: openshift-dns
