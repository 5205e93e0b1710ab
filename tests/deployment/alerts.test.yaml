# Unit tests of deployments/prometheus/alerts.yaml: promtool runs them through test_monitoring.py, which also checks that each
# alert has a moment at which it fires and one at which it does not. promtool would compare annotations too; the runner takes
# them out of the rules, so that a better wording is no failure. `silent` is short for: at this time, no alert at all fires.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: three healthy members and a worker raise nothing
    interval: 1m
    input_series:
      - {series: 'up{job="inquisitor", instance="m0", namespace="n"}', values: '1x120'}
      - {series: 'up{job="inquisitor", instance="m1", namespace="n"}', values: '1x120'}
      - {series: 'up{job="inquisitor", instance="m2", namespace="n"}', values: '1x120'}
      - {series: 'inquisitor_build_info{job="inquisitor", instance="m0", namespace="n", version="0.1.0"}', values: '1x120'}
      - {series: 'inquisitor_build_info{job="inquisitor", instance="m1", namespace="n", version="0.1.0"}', values: '1x120'}
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x120'}
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m1", namespace="n"}', values: '1x120'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x60 0x60'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m1", namespace="n"}', values: '0x60 1x60'}
      - {series: 'inquisitor_raft_term{job="inquisitor", instance="m0", namespace="n"}', values: '3x60 4x60'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m0", namespace="n"}', values: '3x120'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m1", namespace="n"}', values: '3x120'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m0", namespace="n"}', values: '3x60 0x60'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m1", namespace="n"}', values: '0x60 3x60'}
      - {series: 'inquisitor_step_slots{job="inquisitor", instance="m0", namespace="n"}', values: '64x60 0x60'}
      - {series: 'inquisitor_step_slots{job="inquisitor", instance="m1", namespace="n"}', values: '0x60 64x60'}
      - {series: 'inquisitor_steps_waiting{job="inquisitor", instance="m1", namespace="n"}', values: '0x110 4x3 0x10'}
      - {series: 'inquisitor_data_ephemeral{job="inquisitor", instance="m0", namespace="n"}', values: '0x120'}
      - {series: 'up{job="inquisitor", instance="w0", namespace="n"}', values: '1x120'}
      - {series: 'inquisitor_worker_members_ready{job="inquisitor", instance="w0", namespace="n"}', values: '3x120'}
      - {series: 'inquisitor_raft_peer_lag_entries{job="inquisitor", instance="m0", namespace="n", peer="m1"}', values: '5x120'}
      - {series: 'inquisitor_raft_last_log_index{job="inquisitor", instance="m0", namespace="n"}', values: '1000+100x120'}
      - {series: 'inquisitor_raft_applied_index{job="inquisitor", instance="m0", namespace="n"}', values: '999+100x120'}
      - {series: 'inquisitor_ledger_entries{job="inquisitor", instance="m0", namespace="n"}', values: '5000+10x120'}
      - {series: 'inquisitor_ledger_entries{job="inquisitor", instance="m1", namespace="n"}', values: '4990+10x120'}
      - {series: 'inquisitor_inquiry_executions_total{job="inquisitor", instance="m0", namespace="n", outcome="verified"}', values: '0+9x120'}
      - {series: 'inquisitor_inquiry_executions_total{job="inquisitor", instance="m0", namespace="n", outcome="cancelled"}', values: '0+9x120'}
      - {series: 'inquisitor_instrument_executions_total{job="inquisitor", instance="m0", namespace="n", plugin="echo@1", outcome="completed"}', values: '0+90x120'}
      - {series: 'inquisitor_instrument_executions_total{job="inquisitor", instance="m0", namespace="n", plugin="echo@1", outcome="trap"}', values: '0+9x120'}
      - {series: 'inquisitor_inquiry_missed_rounds_total{job="inquisitor", instance="m0", namespace="n"}', values: '7x120'}
      - {series: 'inquisitor_inquiries_queued{job="inquisitor", instance="m0", namespace="n"}', values: '3x120'}
      - {series: 'inquisitor_declared_drift{job="inquisitor", instance="m0", namespace="n"}', values: '0x50 1x5 0x60'}
      - {series: 'inquisitor_declared_manifests{job="inquisitor", instance="m0", namespace="n", state="running"}', values: '4x120'}
      - {series: 'inquisitor_declared_manifests{job="inquisitor", instance="m0", namespace="n", state="broken"}', values: '0x120'}
      - {series: 'inquisitor_manifest_validations_total{job="inquisitor", instance="m0", namespace="n"}', values: '0+10x120'}
      - {series: 'inquisitor_manifest_validation_errors_total{job="inquisitor", instance="m0", namespace="n"}', values: '0+1x120'}
      - {series: 'inquisitor_http_requests_total{job="inquisitor", instance="m0", namespace="n", route="/v1/inquiries", method="GET", status="200"}', values: '0+100x120'}
      - {series: 'inquisitor_http_requests_total{job="inquisitor", instance="m0", namespace="n", route="/v1/inquiries", method="GET", status="503"}', values: '0+1x120'}
      - {series: 'inquisitor_http_request_duration_seconds_bucket{job="inquisitor", namespace="n", route="/v1/inquiries", le="0.1"}', values: '0+100x120'}
      - {series: 'inquisitor_http_request_duration_seconds_bucket{job="inquisitor", namespace="n", route="/v1/inquiries", le="+Inf"}', values: '0+100x120'}
      - {series: 'inquisitor_http_request_duration_seconds_bucket{job="inquisitor", namespace="n", route="/v1/inquiries/{id}/events", le="0.1"}', values: '0x120'}
      - {series: 'inquisitor_http_request_duration_seconds_bucket{job="inquisitor", namespace="n", route="/v1/inquiries/{id}/events", le="10"}', values: '0+100x120'}
      - {series: 'inquisitor_http_request_duration_seconds_bucket{job="inquisitor", namespace="n", route="/v1/inquiries/{id}/events", le="+Inf"}', values: '0+100x120'}
      - {series: 'inquisitor_access_denied_total{job="inquisitor", instance="m0", namespace="n", reason="unauthenticated"}', values: '0+6x120'}
      - {series: 'inquisitor_volume_free_bytes{job="inquisitor", instance="m0", namespace="n", folder="data"}', values: '5000000000x120'}
      - {series: 'inquisitor_volume_size_bytes{job="inquisitor", instance="m0", namespace="n", folder="data"}', values: '10000000000x120'}
      - {series: 'inquisitor_store_bytes{job="inquisitor", instance="m0", namespace="n", store="blobs"}', values: '2000000000x120'}
      - {series: 'certmanager_certificate_expiration_timestamp_seconds{name="inquisitor-members", namespace="n"}', values: '5184000x120'}
      - {series: 'process_open_fds{job="inquisitor", instance="m0", namespace="n"}', values: '300x120'}
      - {series: 'process_max_fds{job="inquisitor", instance="m0", namespace="n"}', values: '1024x120'}
      - {series: 'container_memory_working_set_bytes{container="inquisitor", pod="inquisitor-0", namespace="n"}', values: '1000x120'}
      - {series: 'container_spec_memory_limit_bytes{container="inquisitor", pod="inquisitor-0", namespace="n"}', values: '2000x120'}
    silent: 119m

  - name: a differing ledger, an unread log, and a memory limit that only kube-state-metrics reports
    interval: 1m
    input_series:
      - {series: 'inquisitor_ledger_forked{job="inquisitor", instance="m0", namespace="n"}', values: '0x4 1x20'}
      - {series: 'inquisitor_log_lines_dropped_total{job="inquisitor", instance="m0", namespace="n"}', values: '0x4 90x20'}
      - {series: 'container_memory_working_set_bytes{container="inquisitor", pod="inquisitor-0", namespace="n"}', values: '1950x20'}
      - {series: 'kube_pod_container_resource_limits{container="inquisitor", pod="inquisitor-0", namespace="n", resource="memory"}', values: '2000x20'}
      - {series: 'kube_pod_container_resource_limits{container="inquisitor", pod="inquisitor-0", namespace="n", resource="cpu"}', values: '4000x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: InquisitorLedgerForked, exp_alerts: []}
      - {eval_time: 7m, alertname: InquisitorLedgerForked, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, instance: m0, namespace: n}}]}
      - {eval_time: 4m, alertname: InquisitorLogLinesDropped, exp_alerts: []}
      - {eval_time: 7m, alertname: InquisitorLogLinesDropped, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, instance: m0, namespace: n}}]}
      - {eval_time: 15m, alertname: InquisitorMemoryHigh, exp_alerts: [{exp_labels: {severity: warning, pod: inquisitor-0, namespace: n}}]}

  - name: no leader, first one member and then all
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x9 0x30'}
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m1", namespace="n"}', values: '1x20 0x30'}
      - {series: 'up{job="inquisitor", instance="m0", namespace="n"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 11m, alertname: InquisitorMemberWithoutLeader, exp_alerts: []}
      - {eval_time: 13m, alertname: InquisitorMemberWithoutLeader, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, instance: m0, namespace: n}}]}
      - {eval_time: 20m, alertname: InquisitorNoLeader, exp_alerts: []}
      - {eval_time: 25m, alertname: InquisitorNoLeader, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}

  - name: two members that both think they lead
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x10'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m1", namespace="n"}', values: '0x4 1x10'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="other", namespace="o"}', values: '1x10'}
    alert_rule_test:
      - {eval_time: 6m, alertname: InquisitorSeveralLeaders, exp_alerts: []}
      - {eval_time: 8m, alertname: InquisitorSeveralLeaders, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}

  - name: one member of three is down, and workers do not hide it
    interval: 1m
    input_series:
      - {series: 'up{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m0", namespace="n"}', values: '3x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m0", namespace="n"}', values: '3x10 2x20'}
      - {series: 'up{job="inquisitor", instance="m2", namespace="n"}', values: '1x10 0x20'}
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m2", namespace="n"}', values: '1x10 stale'}
      - {series: 'up{job="inquisitor", instance="w0", namespace="n"}', values: '1x30'}
      - {series: 'up{job="inquisitor", instance="w1", namespace="n"}', values: '1x30'}
      - {series: 'up{job="inquisitor", instance="w2", namespace="n"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 12m, alertname: InquisitorMemberDown, exp_alerts: []}
      - {eval_time: 14m, alertname: InquisitorMemberDown, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, instance: m2, namespace: n}}]}
      - {eval_time: 30m, alertname: InquisitorMemberDown, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, instance: m2, namespace: n}}]}
      - {eval_time: 15m, alertname: InquisitorVoterMissing, exp_alerts: []}
      - {eval_time: 17m, alertname: InquisitorVoterMissing, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 15m, alertname: InquisitorNoFailureToSpare, exp_alerts: []}
      - {eval_time: 25m, alertname: InquisitorNoFailureToSpare, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}
      - {eval_time: 25m, alertname: InquisitorNoMembers, exp_alerts: []}

  - name: five voters of which three have a pod
    interval: 1m
    input_series:
      - {series: 'up{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'up{job="inquisitor", instance="m1", namespace="n"}', values: '1x30'}
      - {series: 'up{job="inquisitor", instance="m2", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m0", namespace="n"}', values: '5x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m0", namespace="n"}', values: '3x30'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m1", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m1", namespace="n"}', values: '5x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m1", namespace="n"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 15m, alertname: InquisitorMemberDown, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorVoterMissing, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 15m, alertname: InquisitorNoFailureToSpare, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}

  - name: one voter of five is down, which leaves one to spare
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m0", namespace="n"}', values: '5x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m0", namespace="n"}', values: '4x30'}
    alert_rule_test:
      - {eval_time: 15m, alertname: InquisitorVoterMissing, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 15m, alertname: InquisitorNoFailureToSpare, exp_alerts: []}

  - name: a change of the leader does not restart the wait
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x7 0x20'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m0", namespace="n"}', values: '3x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m0", namespace="n"}', values: '2x7 0x20'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m1", namespace="n"}', values: '0x7 1x20'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m1", namespace="n"}', values: '3x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m1", namespace="n"}', values: '0x7 2x20'}
    alert_rule_test:
      - {eval_time: 9m, alertname: InquisitorVoterMissing, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 11m, alertname: InquisitorNoFailureToSpare, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}

  - name: a removed member that still knows five voters, and one that has not joined
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m0", namespace="n"}', values: '3x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m0", namespace="n"}', values: '3x30'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m4", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m4", namespace="n"}', values: '5x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m4", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m3", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m3", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m3", namespace="n"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 15m, alertname: InquisitorVoterMissing, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorNoFailureToSpare, exp_alerts: []}

  - name: without a leader, nobody counts voters or slots
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m1", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m1", namespace="n"}', values: '3x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m1", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_step_slots{job="inquisitor", instance="m1", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m1", namespace="n"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 15m, alertname: InquisitorNoLeader, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}
      - {eval_time: 15m, alertname: InquisitorVoterMissing, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorNoFailureToSpare, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorNoStepSlots, exp_alerts: []}

  - name: a single member is no cluster without failures to spare
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 15m, alertname: InquisitorVoterMissing, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorNoFailureToSpare, exp_alerts: []}

  - name: workers that stop or never start are not members
    interval: 1m
    input_series:
      - {series: 'up{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_raft_voters{job="inquisitor", instance="m0", namespace="n"}', values: '3x30'}
      - {series: 'inquisitor_raft_voters_reachable{job="inquisitor", instance="m0", namespace="n"}', values: '3x30'}
      - {series: 'up{job="inquisitor", instance="w0", namespace="n"}', values: '1x3 0x30'}
      - {series: 'inquisitor_worker_members_ready{job="inquisitor", instance="w0", namespace="n"}', values: '3x3 stale'}
      - {series: 'up{job="inquisitor", instance="w1", namespace="n"}', values: '0x30'}
      - {series: 'up{job="inquisitor", instance="w2", namespace="n"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 15m, alertname: InquisitorMemberDown, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorNoMembers, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorVoterMissing, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorNoFailureToSpare, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorWorkerWithoutMembers, exp_alerts: []}

  - name: only workers are left, beside a healthy cluster in another namespace
    interval: 1m
    input_series:
      - {series: 'up{job="inquisitor", instance="m0", namespace="n"}', values: '1x5 stale'}
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x5 stale'}
      - {series: 'up{job="inquisitor", instance="w0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_worker_members_ready{job="inquisitor", instance="w0", namespace="n"}', values: '3x5 0x25'}
      - {series: 'up{job="inquisitor", instance="m0", namespace="o"}', values: '1x30'}
      - {series: 'inquisitor_raft_has_leader{job="inquisitor", instance="m0", namespace="o"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 10m, alertname: InquisitorNoMembers, exp_alerts: []}
      - {eval_time: 12m, alertname: InquisitorNoMembers, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}
      - {eval_time: 10m, alertname: InquisitorWorkerWithoutMembers, exp_alerts: []}
      - {eval_time: 12m, alertname: InquisitorWorkerWithoutMembers, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, instance: w0, namespace: n}}]}

  - name: the last worker leaves, steps wait, and a worker returns
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m0", namespace="n"}', values: '1x30'}
      - {series: 'inquisitor_step_slots{job="inquisitor", instance="m0", namespace="n"}', values: '64x5 0x18 64x5'}
      - {series: 'inquisitor_steps_waiting{job="inquisitor", instance="m0", namespace="n"}', values: '0x5 9x18 0x5'}
      - {series: 'inquisitor_raft_leader{job="inquisitor", instance="m1", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_step_slots{job="inquisitor", instance="m1", namespace="n"}', values: '0x30'}
      - {series: 'inquisitor_steps_waiting{job="inquisitor", instance="m1", namespace="n"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 10m, alertname: InquisitorNoStepSlots, exp_alerts: []}
      - {eval_time: 12m, alertname: InquisitorNoStepSlots, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}
      - {eval_time: 26m, alertname: InquisitorNoStepSlots, exp_alerts: []}
      - {eval_time: 20m, alertname: InquisitorStepsWait, exp_alerts: []}
      - {eval_time: 22m, alertname: InquisitorStepsWait, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 26m, alertname: InquisitorStepsWait, exp_alerts: []}

  - name: one member keeps its data in its container
    interval: 1m
    input_series:
      - {series: 'inquisitor_data_ephemeral{job="inquisitor", instance="m0", namespace="n"}', values: '0x10'}
      - {series: 'inquisitor_data_ephemeral{job="inquisitor", instance="m1", namespace="n"}', values: '1x10'}
    alert_rule_test:
      - {eval_time: 0m, alertname: InquisitorDataEphemeral, exp_alerts: []}
      - {eval_time: 2m, alertname: InquisitorDataEphemeral, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, instance: m1, namespace: n}}]}

  - name: nothing is scraped
    interval: 1m
    input_series:
      - {series: 'up{job="something-else"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 4m, alertname: InquisitorNoMembers, exp_alerts: []}
      - {eval_time: 6m, alertname: InquisitorNoMembers, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor}}]}

  - name: a member falls behind, applies slowly, and its ledger is short
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_peer_lag_entries{job="inquisitor", instance="m0", namespace="n", peer="m1"}', values: '0x5 5000x30'}
      - {series: 'inquisitor_raft_last_log_index{job="inquisitor", instance="m1", namespace="n"}', values: '90000x40'}
      - {series: 'inquisitor_raft_applied_index{job="inquisitor", instance="m1", namespace="n"}', values: '90000x5 80000x40'}
      - {series: 'inquisitor_ledger_entries{job="inquisitor", instance="m0", namespace="n"}', values: '60000x40'}
      - {series: 'inquisitor_ledger_entries{job="inquisitor", instance="m1", namespace="n"}', values: '60000x5 40000x40'}
    alert_rule_test:
      - {eval_time: 8m, alertname: InquisitorMemberLags, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorMemberLags, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n, peer: m1}}]}
      - {eval_time: 8m, alertname: InquisitorApplyLags, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorApplyLags, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n, instance: m1}}]}
      - {eval_time: 10m, alertname: InquisitorLedgerDiffers, exp_alerts: []}
      - {eval_time: 20m, alertname: InquisitorLedgerDiffers, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}

  - name: elections again and again, and an update that stopped half way
    interval: 1m
    input_series:
      - {series: 'inquisitor_raft_term{job="inquisitor", instance="m0", namespace="n"}', values: '1x10 2+1x20 22x60'}
      - {series: 'inquisitor_build_info{job="inquisitor", instance="m0", namespace="n", version="0.1.0"}', values: '1x100'}
      - {series: 'inquisitor_build_info{job="inquisitor", instance="m1", namespace="n", version="0.2.0"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 10m, alertname: InquisitorLeaderChanges, exp_alerts: []}
      - {eval_time: 25m, alertname: InquisitorLeaderChanges, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 80m, alertname: InquisitorLeaderChanges, exp_alerts: []}
      - {eval_time: 30m, alertname: InquisitorVersionsDiffer, exp_alerts: []}
      - {eval_time: 61m, alertname: InquisitorVersionsDiffer, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}

  - name: work that fails
    interval: 1m
    input_series:
      - {series: 'inquisitor_inquiry_executions_total{job="inquisitor", instance="m0", namespace="n", outcome="verified"}', values: '0+8x60'}
      - {series: 'inquisitor_inquiry_executions_total{job="inquisitor", instance="m0", namespace="n", outcome="timed-out"}', values: '0+2x60'}
      - {series: 'inquisitor_instrument_executions_total{job="inquisitor", instance="m0", namespace="n", plugin="echo@1", outcome="completed"}', values: '0+60x60'}
      - {series: 'inquisitor_instrument_executions_total{job="inquisitor", instance="m0", namespace="n", plugin="echo@1", outcome="fuel-limit"}', values: '0+40x60'}
      - {series: 'inquisitor_instrument_executions_total{job="inquisitor", instance="m0", namespace="n", plugin="table@1", outcome="completed"}', values: '0+60x60'}
      - {series: 'inquisitor_inquiry_missed_rounds_total{job="inquisitor", instance="m0", namespace="n"}', values: '0x5 1+1x60'}
      - {series: 'inquisitor_instrument_sessions_refused_total{job="inquisitor", instance="m0", namespace="n"}', values: '0x5 1+1x60'}
      - {series: 'inquisitor_inquiries_queued{job="inquisitor", instance="m0", namespace="n"}', values: '0x5 500x60'}
      - {series: 'inquisitor_inquiry_longest_stall_seconds{job="inquisitor", instance="m0", namespace="n"}', values: '3000+60x60'}
      - {series: 'inquisitor_store_lost{job="inquisitor", instance="m0", namespace="n", kind="blob"}', values: '0x9 1x9'}
      - {series: 'inquisitor_store_repairs_total{job="inquisitor", instance="m0", namespace="n"}', values: '0x9 1x9'}
      - {series: 'inquisitor_breakers_open{job="inquisitor", instance="m0", namespace="n"}', values: '1x60'}
      - {series: 'inquisitor_last_backup_timestamp_seconds{job="inquisitor", instance="m0", namespace="n"}', values: '0x5000'}
      - {series: 'inquisitor_last_backup_timestamp_seconds{job="inquisitor", instance="m1", namespace="n"}', values: '0x60 3600x5000'}
      - {series: 'inquisitor_manifest_validations_total{job="inquisitor", instance="m0", namespace="n"}', values: '0+10x90'}
      - {series: 'inquisitor_manifest_validation_errors_total{job="inquisitor", instance="m0", namespace="n"}', values: '0+9x90'}
    alert_rule_test:
      - {eval_time: 5m, alertname: InquisitorInquiriesAborted, exp_alerts: []}
      - {eval_time: 30m, alertname: InquisitorInquiriesAborted, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 5m, alertname: InquisitorInstrumentFails, exp_alerts: []}
      - {eval_time: 30m, alertname: InquisitorInstrumentFails, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n, plugin: echo@1}}]}
      - {eval_time: 15m, alertname: InquisitorRoundsMissed, exp_alerts: []}
      - {eval_time: 40m, alertname: InquisitorRoundsMissed, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 10m, alertname: InquisitorInstrumentsDoNotFit, exp_alerts: []}
      - {eval_time: 20m, alertname: InquisitorInstrumentsDoNotFit, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n, instance: m0}}]}
      - {eval_time: 15m, alertname: InquisitorQueueGrows, exp_alerts: []}
      - {eval_time: 30m, alertname: InquisitorQueueGrows, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 10m, alertname: InquisitorInquiryStalls, exp_alerts: []}
      - {eval_time: 20m, alertname: InquisitorInquiryStalls, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 10m, alertname: InquisitorPluginLeftAlone, exp_alerts: []}
      - {eval_time: 16m, alertname: InquisitorPluginLeftAlone, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 5m, alertname: InquisitorDataDamaged, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorDataDamaged, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n, instance: m0}}]}
      - {eval_time: 5m, alertname: InquisitorDataRepaired, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorDataRepaired, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n, instance: m0}}]}
      - {eval_time: 45h, alertname: InquisitorBackupOld, exp_alerts: []}
      - {eval_time: 51h, alertname: InquisitorBackupOld, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 20m, alertname: InquisitorManifestsInvalid, exp_alerts: []}
      - {eval_time: 50m, alertname: InquisitorManifestsInvalid, exp_alerts: [{exp_labels: {severity: info, job: inquisitor, namespace: n}}]}

  - name: an alarm receiver fails briefly, then for long and under two leaders, and recovers
    interval: 1m
    input_series:
      - {series: 'inquisitor_alarm_receivers_failing{job="inquisitor", instance="m0", namespace="n"}', values: '1x2 0x6 1x9 0x19'}
      - {series: 'inquisitor_alarm_receivers_failing{job="inquisitor", instance="m1", namespace="n"}', values: '0x19 1x9 0x9'}
    alert_rule_test:
      - {eval_time: 2m, alertname: InquisitorAlarmReceiverFails, exp_alerts: []}
      - {eval_time: 14m, alertname: InquisitorAlarmReceiverFails, exp_alerts: []}
      - {eval_time: 16m, alertname: InquisitorAlarmReceiverFails, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}
      - {eval_time: 21m, alertname: InquisitorAlarmReceiverFails, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}
      - {eval_time: 31m, alertname: InquisitorAlarmReceiverFails, exp_alerts: []}

  - name: declared manifests that are broken or do not run
    interval: 1m
    input_series:
      - {series: 'inquisitor_declared_drift{job="inquisitor", instance="m0", namespace="n"}', values: '2x60'}
      - {series: 'inquisitor_declared_manifests{job="inquisitor", instance="m0", namespace="n", state="broken"}', values: '1x60'}
      - {series: 'inquisitor_declared_manifests{job="inquisitor", instance="m0", namespace="n", state="running"}', values: '3x60'}
    alert_rule_test:
      - {eval_time: 10m, alertname: InquisitorDeclaredDrift, exp_alerts: []}
      - {eval_time: 20m, alertname: InquisitorDeclaredDrift, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 3m, alertname: InquisitorDeclaredBroken, exp_alerts: []}
      - {eval_time: 10m, alertname: InquisitorDeclaredBroken, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}

  - name: a service that fails, is slow and refuses
    interval: 1m
    input_series:
      - {series: 'inquisitor_http_requests_total{job="inquisitor", instance="m0", namespace="n", route="/v1/inquiries", method="GET", status="200"}', values: '0+90x60'}
      - {series: 'inquisitor_http_requests_total{job="inquisitor", instance="m0", namespace="n", route="/v1/inquiries", method="GET", status="503"}', values: '0+10x60'}
      - {series: 'inquisitor_http_request_duration_seconds_bucket{job="inquisitor", namespace="n", route="/v1/inquiries", le="1"}', values: '0+90x60'}
      - {series: 'inquisitor_http_request_duration_seconds_bucket{job="inquisitor", namespace="n", route="/v1/inquiries", le="5"}', values: '0+100x60'}
      - {series: 'inquisitor_http_request_duration_seconds_bucket{job="inquisitor", namespace="n", route="/v1/inquiries", le="+Inf"}', values: '0+100x60'}
      - {series: 'inquisitor_access_denied_total{job="inquisitor", instance="m0", namespace="n", reason="unauthenticated"}', values: '0+120x60'}
      - {series: 'inquisitor_access_denied_total{job="inquisitor", instance="m0", namespace="n", reason="policy"}', values: '0+1x60'}
      - {series: 'inquisitor_http_panics_total{job="inquisitor", instance="m0", namespace="n"}', values: '0x20 1x60'}
      - {series: 'inquisitor_inquiry_failed_cleanups_total{job="inquisitor", instance="m0", namespace="n"}', values: '0x20 1x60'}
      - {series: 'inquisitor_tls_reload_failures_total{job="inquisitor", instance="m0", namespace="n"}', values: '0x20 1x60'}
    alert_rule_test:
      - {eval_time: 19m, alertname: InquisitorPanics, exp_alerts: []}
      - {eval_time: 25m, alertname: InquisitorPanics, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n, instance: m0}}]}
      - {eval_time: 50m, alertname: InquisitorPanics, exp_alerts: []}
      - {eval_time: 19m, alertname: InquisitorCleanupFailed, exp_alerts: []}
      - {eval_time: 25m, alertname: InquisitorCleanupFailed, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}
      - {eval_time: 19m, alertname: InquisitorCertificateNotReloaded, exp_alerts: []}
      - {eval_time: 25m, alertname: InquisitorCertificateNotReloaded, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n, instance: m0}}]}
      - {eval_time: 3m, alertname: InquisitorErrors, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorErrors, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, namespace: n}}]}
      - {eval_time: 5m, alertname: InquisitorSlow, exp_alerts: []}
      - {eval_time: 30m, alertname: InquisitorSlow, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n}}]}
      - {eval_time: 5m, alertname: InquisitorAccessDenied, exp_alerts: []}
      - {eval_time: 30m, alertname: InquisitorAccessDenied, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, namespace: n, reason: unauthenticated}}]}

  - name: resources that run out
    interval: 1m
    input_series:
      - {series: 'inquisitor_volume_free_bytes{job="inquisitor", instance="m0", namespace="n", folder="data"}', values: '5000000000x30 900000000x150'}
      - {series: 'inquisitor_volume_size_bytes{job="inquisitor", instance="m0", namespace="n", folder="data"}', values: '10000000000x200'}
      - {series: 'process_open_fds{job="inquisitor", instance="m0", namespace="n"}', values: '900x200'}
      - {series: 'process_max_fds{job="inquisitor", instance="m0", namespace="n"}', values: '1024x200'}
      - {series: 'certmanager_certificate_expiration_timestamp_seconds{name="inquisitor-members", namespace="n"}', values: '864000x200'}
      - {series: 'probe_ssl_earliest_cert_expiry{job="blackbox-inquisitor", instance="https://i"}', values: '432000x200'}
      - {series: 'container_memory_working_set_bytes{container="inquisitor", pod="inquisitor-0", namespace="n"}', values: '1950x200'}
      - {series: 'container_spec_memory_limit_bytes{container="inquisitor", pod="inquisitor-0", namespace="n"}', values: '2000x200'}
      - {series: 'container_memory_working_set_bytes{container="inquisitor", pod="unlimited", namespace="n"}', values: '1950x200'}
      - {series: 'container_spec_memory_limit_bytes{container="inquisitor", pod="unlimited", namespace="n"}', values: '0x200'}
    alert_rule_test:
      - {eval_time: 30m, alertname: InquisitorDiskAlmostFull, exp_alerts: []}
      - {eval_time: 40m, alertname: InquisitorDiskAlmostFull, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor, instance: m0, namespace: n, folder: data}}]}
      - {eval_time: 50m, alertname: InquisitorDiskFillsUp, exp_alerts: []}
      - {eval_time: 100m, alertname: InquisitorDiskFillsUp, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, instance: m0, namespace: n, folder: data}}]}
      - {eval_time: 5m, alertname: InquisitorManyOpenFiles, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorManyOpenFiles, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor, instance: m0, namespace: n}}]}
      - {eval_time: 5m, alertname: InquisitorMemoryHigh, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorMemoryHigh, exp_alerts: [{exp_labels: {severity: warning, pod: inquisitor-0, namespace: n}}]}
      - {eval_time: 30m, alertname: InquisitorCertificateExpires, exp_alerts: []}
      - eval_time: 61m
        alertname: InquisitorCertificateExpires
        exp_alerts:
          - {exp_labels: {severity: warning, name: inquisitor-members, namespace: n}}
          - {exp_labels: {severity: warning, job: blackbox-inquisitor, instance: 'https://i'}}

  - name: a store that doubles within a day
    interval: 2m
    input_series:
      - {series: 'inquisitor_store_bytes{job="inquisitor", instance="m0", namespace="n", store="blobs"}', values: '800000000x720 3000000000x150'}
      - {series: 'inquisitor_store_bytes{job="inquisitor", instance="m1", namespace="n", store="blobs"}', values: '1000x720 5000x150'}
    alert_rule_test:
      - {eval_time: 1450m, alertname: InquisitorStoreGrows, exp_alerts: []}
      - {eval_time: 1600m, alertname: InquisitorStoreGrows, exp_alerts: [{exp_labels: {severity: info, job: inquisitor, instance: m0, namespace: n}}]}

  - name: a cold room that is well, read from two members
    interval: 1m
    input_series:
      - {series: 'up{job="inquisitor-measurements", instance="m0", namespace="n"}', values: '1x120'}
      - {series: 'up{job="inquisitor-measurements", instance="m1", namespace="n"}', values: '0x120'}
      - {series: 'inquisitor_tenant_stored_bytes{job="inquisitor-measurements", namespace="n", tenant="t", instance="m0"}', values: '800x30 950x90'}
      - {series: 'inquisitor_tenant_quota_bytes{job="inquisitor-measurements", namespace="n", tenant="t", instance="m0"}', values: '1000x120'}
      - {series: 'inquisitor_inquiry_running{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m0"}', values: '1x120'}
      - {series: 'inquisitor_finding_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m0"}', values: '0+60x120'}
      - {series: 'inquisitor_instrument_last_reading_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m0", instrument="a"}', values: '0+60x120'}
      - {series: 'inquisitor_instrument_probe_interval_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m0", instrument="a"}', values: '60x120'}
      - {series: 'inquisitor_instrument_agrees{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m0", instrument="a", quantity="t"}', values: '1x50 0x3 1x70'}
      - {series: 'inquisitor_requirement_margin{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m0", requirement="storage", subject="consensus", quantity="t", unit="Cel"}', values: '2+0.01x60 2.6-0.01x60'}
      - {series: 'inquisitor_requirement_decision{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m0", requirement="storage", decision="does_not_conform"}', values: '0x120'}
      - {series: 'inquisitor_inquiry_running{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m1"}', values: '1x120'}
      - {series: 'inquisitor_finding_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m1"}', values: '0+60x120'}
      - {series: 'inquisitor_instrument_last_reading_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m1", instrument="a"}', values: '0x120'}
      - {series: 'inquisitor_instrument_probe_interval_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m1", instrument="a"}', values: '60x120'}
      - {series: 'inquisitor_instrument_agrees{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m1", instrument="a", quantity="t"}', values: '1x50 0x3 1x70'}
      - {series: 'inquisitor_requirement_margin{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m1", requirement="storage", subject="consensus", quantity="t", unit="Cel"}', values: '2+0.01x60 2.6-0.01x60'}
      - {series: 'inquisitor_requirement_decision{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instance="m1", requirement="storage", decision="does_not_conform"}', values: '0x120'}
      - {series: 'inquisitor_series_omitted{job="inquisitor-measurements", namespace="n", tenant="t", instance="m0"}', values: '0x30 40x90'}
    alert_rule_test:
      - {eval_time: 40m, alertname: InquisitorSeriesOmitted, exp_alerts: []}
      - {eval_time: 50m, alertname: InquisitorSeriesOmitted, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor-measurements, namespace: n, tenant: t}}]}
      - {eval_time: 30m, alertname: InquisitorTenantNearQuota, exp_alerts: []}
      - {eval_time: 50m, alertname: InquisitorTenantNearQuota, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor-measurements, namespace: n, tenant: t}}]}
      - {eval_time: 60m, alertname: InquisitorNoMeasurements, exp_alerts: []}
      - {eval_time: 60m, alertname: InquisitorNoReading, exp_alerts: []}
      - {eval_time: 60m, alertname: InquisitorInstrumentDiffers, exp_alerts: []}
      - {eval_time: 60m, alertname: InquisitorRequirementInDanger, exp_alerts: []}
      - {eval_time: 60m, alertname: InquisitorRequirementNotMet, exp_alerts: []}
      - {eval_time: 119m, alertname: InquisitorNoMeasurements, exp_alerts: []}
      - {eval_time: 119m, alertname: InquisitorNoReading, exp_alerts: []}
      - {eval_time: 119m, alertname: InquisitorInstrumentDiffers, exp_alerts: []}
      - {eval_time: 119m, alertname: InquisitorRequirementInDanger, exp_alerts: []}
      - {eval_time: 119m, alertname: InquisitorRequirementNotMet, exp_alerts: []}

  - name: a cold room that warms up, with one instrument that is silent and one that lies
    interval: 1m
    input_series:
      - {series: 'up{job="inquisitor-measurements", instance="m0", namespace="n"}', values: '1x100 0x20'}
      - {series: 'inquisitor_inquiry_running{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room"}', values: '1x120'}
      - {series: 'inquisitor_finding_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room"}', values: '0+60x120'}
      - {series: 'inquisitor_instrument_last_reading_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="a"}', values: '0+60x20 1200x100'}
      - {series: 'inquisitor_instrument_probe_interval_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="a"}', values: '60x120'}
      - {series: 'inquisitor_instrument_agrees{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="b", quantity="t"}', values: '1x20 0x100'}
      - {series: 'inquisitor_requirement_margin{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", requirement="storage", subject="consensus", quantity="t", unit="Cel"}', values: '3x20 3-0.04x100'}
      - {series: 'inquisitor_requirement_decision{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", requirement="storage", decision="does_not_conform"}', values: '0x95 1x25'}
    alert_rule_test:
      - {eval_time: 24m, alertname: InquisitorNoReading, exp_alerts: []}
      - {eval_time: 27m, alertname: InquisitorNoReading, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, instrument: a}}]}
      - {eval_time: 30m, alertname: InquisitorInstrumentDiffers, exp_alerts: []}
      - {eval_time: 40m, alertname: InquisitorInstrumentDiffers, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, instrument: b, quantity: t}}]}
      - {eval_time: 40m, alertname: InquisitorRequirementInDanger, exp_alerts: []}
      - {eval_time: 80m, alertname: InquisitorRequirementInDanger, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, requirement: storage, subject: consensus}}]}
      - {eval_time: 94m, alertname: InquisitorRequirementNotMet, exp_alerts: []}
      - {eval_time: 97m, alertname: InquisitorRequirementNotMet, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, requirement: storage}}]}
      - {eval_time: 103m, alertname: InquisitorNoMeasurements, exp_alerts: []}
      - {eval_time: 110m, alertname: InquisitorNoMeasurements, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n}}]}

  - name: a device with a long max_gap fails, and one alert follows the other
    interval: 1m
    input_series:
      - {series: 'inquisitor_instrument_up{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", location="cellar", instrument="a", pod="p0"}', values: '1x9 0x50'}
      - {series: 'inquisitor_instrument_last_reading_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", location="cellar", instrument="a", pod="p0"}', values: '0+60x9 540x50'}
      - {series: 'inquisitor_instrument_max_gap_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", location="cellar", instrument="a", pod="p0"}', values: '1800x60'}
    alert_rule_test:
      - {eval_time: 12m, alertname: InquisitorInstrumentDown, exp_alerts: []}
      - {eval_time: 20m, alertname: InquisitorInstrumentDown, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, location: cellar, instrument: a}}]}
      - {eval_time: 20m, alertname: InquisitorNoReading, exp_alerts: []}
      - {eval_time: 45m, alertname: InquisitorInstrumentDown, exp_alerts: []}
      - {eval_time: 45m, alertname: InquisitorNoReading, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, location: cellar, instrument: a}}]}

  - name: one probe of a logger is unplugged, and later the logger fails
    interval: 1m
    input_series:
      - {series: 'inquisitor_instrument_up{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", location="cellar", instrument="a"}', values: '1x39 0x20'}
      - {series: 'inquisitor_reading{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", location="cellar", instrument="a@[left]", quantity="t", unit="Cel"}', values: '4x39 stale'}
      - {series: 'inquisitor_reading_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", location="cellar", instrument="a@[left]", quantity="t"}', values: '0+60x39 2340x20'}
      - {series: 'inquisitor_reading{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", location="cellar", instrument="a@[right]", quantity="t", unit="Cel"}', values: '4x9 stale'}
      - {series: 'inquisitor_reading_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", location="cellar", instrument="a@[right]", quantity="t"}', values: '0+60x9 540x50'}
    alert_rule_test:
      - {eval_time: 15m, alertname: InquisitorValueStale, exp_alerts: []}
      - {eval_time: 25m, alertname: InquisitorValueStale, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, location: cellar, instrument: "a@[right]", subject: a, quantity: t}}]}
      - {eval_time: 58m, alertname: InquisitorValueStale, exp_alerts: []}

  - name: a sender that is slower than its probe interval
    interval: 1m
    input_series:
      - {series: 'inquisitor_instrument_last_reading_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="a"}', values: '0x70'}
      - {series: 'inquisitor_instrument_probe_interval_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="a"}', values: '1x70'}
      - {series: 'inquisitor_instrument_max_gap_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="a"}', values: '3600x70'}
    alert_rule_test:
      - {eval_time: 61m, alertname: InquisitorNoReading, exp_alerts: []}
      - {eval_time: 64m, alertname: InquisitorNoReading, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, instrument: a}}]}

  - name: two excursions with a warning between them
    interval: 1m
    input_series:
      - {series: 'inquisitor_requirement_state{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", requirement="storage", subject="a", state="alarm"}', values: '1x9 stale _x9 1x9'}
      - {series: 'inquisitor_requirement_state{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", requirement="storage", subject="a", state="warning"}', values: '_x10 1x9 stale'}
    alert_rule_test:
      - {eval_time: 5m, alertname: InquisitorOutOfLimits, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, requirement: storage, subject: a}}]}
      - {eval_time: 15m, alertname: InquisitorOutOfLimits, exp_alerts: []}
      - {eval_time: 25m, alertname: InquisitorOutOfLimits, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, requirement: storage, subject: a}}]}

  - name: an excursion that begins during a pause
    interval: 1m
    input_series:
      - {series: 'inquisitor_requirement_state{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", requirement="storage", subject="a", state="alarm"}', values: '1x20'}
      - {series: 'inquisitor_alarms{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", status="open"}', values: '0x9 1x10'}
    alert_rule_test:
      - {eval_time: 5m, alertname: InquisitorOutOfLimits, exp_alerts: []}
      - {eval_time: 15m, alertname: InquisitorOutOfLimits, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, requirement: storage, subject: a}}]}

  - name: an inquiry that ended long ago
    interval: 1h
    input_series:
      - {series: 'inquisitor_inquiry_running{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room"}', values: '0x40'}
      - {series: 'inquisitor_finding_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room"}', values: '0x40'}
      - {series: 'inquisitor_instrument_last_reading_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="a"}', values: '0x40'}
      - {series: 'inquisitor_instrument_agrees{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="a", quantity="t"}', values: '0x40'}
      - {series: 'inquisitor_requirement_margin{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", requirement="storage", subject="consensus", quantity="t", unit="Cel"}', values: '-3x40'}
      - {series: 'inquisitor_requirement_decision{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", requirement="storage", decision="does_not_conform"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 30h, alertname: InquisitorNoReading, exp_alerts: []}
      - {eval_time: 30h, alertname: InquisitorInstrumentDiffers, exp_alerts: []}
      - {eval_time: 30h, alertname: InquisitorRequirementInDanger, exp_alerts: []}
      - {eval_time: 30h, alertname: InquisitorRequirementNotMet, exp_alerts: []}

  - name: a site that loses its link gives one alert
    interval: 1m
    input_series:
      - {series: 'inquisitor_site_connected{job="inquisitor-measurements", namespace="n", tenant="t", site="north"}', values: '1x9 0x19 1x10'}
      - {series: 'inquisitor_site_watch_info{job="inquisitor-measurements", namespace="n", tenant="t", site="north", inquiry="room"}', values: '1x40'}
      - {series: 'inquisitor_inquiry_running{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room"}', values: '1x40'}
      - {series: 'inquisitor_instrument_last_reading_timestamp_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="a"}', values: '0+60x9 540x30'}
      - {series: 'inquisitor_instrument_probe_interval_seconds{job="inquisitor-measurements", namespace="n", tenant="t", inquiry="room", instrument="a"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 5m, alertname: InquisitorSiteUnreachable, exp_alerts: []}
      - {eval_time: 20m, alertname: InquisitorSiteUnreachable, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n, tenant: t, site: north}}]}
      - {eval_time: 20m, alertname: InquisitorNoReading, exp_alerts: []}
      - {eval_time: 38m, alertname: InquisitorNoReading, exp_alerts: [{exp_labels: {severity: critical, job: inquisitor-measurements, namespace: n, tenant: t, inquiry: room, instrument: a}}]}

  - name: a site with a slow clock that lacks a grant
    interval: 1m
    input_series:
      - {series: 'inquisitor_site_problems{job="inquisitor-measurements", namespace="n", tenant="t", site="north"}', values: '1x20'}
      - {series: 'inquisitor_site_clock_offset_seconds{job="inquisitor-measurements", namespace="n", tenant="t", site="north"}', values: '-90x20'}
    alert_rule_test:
      - {eval_time: 5m, alertname: InquisitorSiteRefusesWatch, exp_alerts: []}
      - {eval_time: 5m, alertname: InquisitorSiteClockWrong, exp_alerts: []}
      - {eval_time: 16m, alertname: InquisitorSiteRefusesWatch, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor-measurements, namespace: n, tenant: t, site: north}}]}
      - {eval_time: 16m, alertname: InquisitorSiteClockWrong, exp_alerts: [{exp_labels: {severity: warning, job: inquisitor-measurements, namespace: n, tenant: t, site: north}}]}
