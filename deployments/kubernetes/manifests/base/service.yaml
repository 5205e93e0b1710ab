apiVersion: v1
kind: Service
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
  type: ClusterIP
  selector:
    app.kubernetes.io/name: inquisitor
    app.kubernetes.io/instance: inquisitor
    app.kubernetes.io/component: member
  ports:
    - name: http
      port: 80
      targetPort: http
---
# Names for the members. They find each other before they are ready, since being ready needs a majority.
apiVersion: v1
kind: Service
metadata:
  name: inquisitor-headless
  namespace: inquisitor-system
  labels:
    app: inquisitor
    app.kubernetes.io/name: inquisitor
    app.kubernetes.io/instance: inquisitor
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/part-of: inquisitor
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: inquisitor
    app.kubernetes.io/instance: inquisitor
    app.kubernetes.io/component: member
  ports:
    - name: raft
      port: 4321
      targetPort: raft
---
# Prometheus must also scrape members that are not ready.
apiVersion: v1
kind: Service
metadata:
  name: inquisitor-metrics
  namespace: inquisitor-system
  labels:
    app: inquisitor
    app.kubernetes.io/name: inquisitor
    app.kubernetes.io/instance: inquisitor
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/part-of: inquisitor
    app.kubernetes.io/component: metrics
  annotations:
    prometheus.io/scrape: "true"
    prometheus.io/port: "8000"
    prometheus.io/path: "/metrics"
spec:
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: inquisitor
    app.kubernetes.io/instance: inquisitor
    app.kubernetes.io/component: member
  ports:
    - name: metrics
      port: 8000
      targetPort: http
