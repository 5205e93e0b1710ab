# Alerts of a cluster of Inquisitor hosts. They know the members by job="inquisitor", which every scrape configuration of
# this repository sets. Workers may be in the same job; only members have inquisitor_raft_* metrics.
# docs/operate/alerts.md has a section on each alert: what it means and what to do.
groups:
  - name: inquisitor-cluster
    rules:
      - alert: InquisitorNoLeader
        expr: max by (job, namespace) (inquisitor_raft_has_leader{job="inquisitor"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The cluster has no leader
          description: No member has known a leader for a minute. Nothing can be submitted or recorded until there is a majority again.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitornoleader
      - alert: InquisitorMemberWithoutLeader
        expr: inquisitor_raft_has_leader{job="inquisitor"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} knows no leader"
          description: The member cannot reach the majority. If the others have a leader, its connection on port 4321 is at fault.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitormemberwithoutleader
      - alert: InquisitorSeveralLeaders
        expr: sum by (job, namespace) (inquisitor_raft_leader{job="inquisitor"}) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} members say that they lead"
          description: One of them is cut off from the majority and cannot commit, but whoever asks it gets old answers.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorseveralleaders
      # A target that is down has no metrics, so only its past tells a member from a worker.
      - alert: InquisitorMemberDown
        expr: |
          up{job="inquisitor"} == 0
            and on (job, namespace, instance) max_over_time(inquisitor_raft_has_leader{job="inquisitor"}[7d])
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: The member's metrics could not be read for two minutes.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitormemberdown
      - alert: InquisitorNoMembers
        expr: |
          absent(up{job="inquisitor"})
            or (count by (job, namespace) (up{job="inquisitor"})
              unless count by (job, namespace) (inquisitor_raft_has_leader{job="inquisitor"}))
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Prometheus reaches no member
          description: No member answers in the job inquisitor. Either no member runs, or Prometheus cannot find or reach the members.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitornomembers
      # Voters are counted by the leader, because a voter without a pod is no target, and a removed member may know an old
      # membership. Without a leader, InquisitorNoLeader fires instead.
      - alert: InquisitorVoterMissing
        expr: |
          max by (job, namespace) (inquisitor_raft_voters{job="inquisitor"} and inquisitor_raft_leader{job="inquisitor"} == 1)
            - max by (job, namespace) (inquisitor_raft_voters_reachable{job="inquisitor"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} voters do not answer the leader"
          description: A voter counts towards the majority until it is removed from the cluster, even if its pod no longer exists.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorvotermissing
      - alert: InquisitorNoFailureToSpare
        expr: |
          max by (job, namespace) (inquisitor_raft_voters_reachable{job="inquisitor"})
            <= floor((max by (job, namespace) (inquisitor_raft_voters{job="inquisitor"} and inquisitor_raft_leader{job="inquisitor"} == 1) >= 3) / 2) + 1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "Only {{ $value }} voters answer the leader"
          description: One more failure stops the cluster.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitornofailuretospare
      - alert: InquisitorMemberLags
        expr: max by (job, namespace, peer) (inquisitor_raft_peer_lag_entries{job="inquisitor"}) > 1000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} is {{ $value }} entries behind the leader"
          description: Its disk or its network is slower than what is written, or it does not answer.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitormemberlags
      - alert: InquisitorApplyLags
        expr: inquisitor_raft_last_log_index{job="inquisitor"} - inquisitor_raft_applied_index{job="inquisitor"} > 1000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} entries that it did not apply yet"
          description: The member's processor or disk is too slow, or it has no leader that commits them.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorapplylags
      - alert: InquisitorLeaderChanges
        expr: max by (job, namespace) (changes(inquisitor_raft_term{job="inquisitor"}[15m])) > 4
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} elections in 15 minutes"
          description: Leaders are lost again and again. Slow disks and overloaded processors do that more often than the network. Where that is how they are, raise RAFT_ELECTION_TIMEOUT on all members.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorleaderchanges
      - alert: InquisitorVersionsDiffer
        expr: count by (job, namespace) (count by (job, namespace, version) (inquisitor_build_info{job="inquisitor"})) > 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} versions have run for an hour"
          description: An update of the members or the workers has stopped half way.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorversionsdiffer
      - alert: InquisitorLedgerDiffers
        expr: |
          (max by (job, namespace) (inquisitor_ledger_entries{job="inquisitor"})
            - min by (job, namespace) (inquisitor_ledger_entries{job="inquisitor"})) > 10000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A member's ledger is {{ $value }} entries shorter than another's"
          description: The member does not keep up; reads from it are old.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorledgerdiffers

  - name: inquisitor-work
    rules:
      - alert: InquisitorInquiriesAborted
        expr: |
          sum by (job, namespace) (rate(inquisitor_inquiry_executions_total{job="inquisitor", outcome=~"timed-out|preflight|broken"}[15m]))
            / sum by (job, namespace) (rate(inquisitor_inquiry_executions_total{job="inquisitor"}[15m])) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the inquiries ended without a finding"
          description: More than a tenth of the inquiries of the last 15 minutes were aborted.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorinquiriesaborted
      - alert: InquisitorInstrumentFails
        expr: |
          sum by (job, namespace, plugin) (rate(inquisitor_instrument_executions_total{job="inquisitor", outcome!~"completed|cancelled"}[15m]))
            / sum by (job, namespace, plugin) (rate(inquisitor_instrument_executions_total{job="inquisitor"}[15m])) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.plugin }} fail"
          description: More than a quarter of the plugin's calls of the last 15 minutes had another outcome than completed.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorinstrumentfails
      - alert: InquisitorCleanupFailed
        expr: sum by (job, namespace) (increase(inquisitor_inquiry_failed_cleanups_total{job="inquisitor"}[15m])) > 0
        labels:
          severity: critical
        annotations:
          summary: A cleanup failed, so a device may still be on
          description: The page "Now" names the device. Make it safe by hand.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorcleanupfailed
      - alert: InquisitorRoundsMissed
        expr: sum by (job, namespace) (increase(inquisitor_inquiry_missed_rounds_total{job="inquisitor"}[15m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Continuous inquiries missed {{ $value | humanize }} rounds in 15 minutes"
          description: Instruments take longer than their interval, or the members have too much to do.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorroundsmissed
      - alert: InquisitorInstrumentsDoNotFit
        expr: sum by (job, namespace, instance) (increase(inquisitor_instrument_sessions_refused_total{job="inquisitor"}[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has no room to keep all instruments connected"
          description: Some instruments connect anew in each round. One that listens to its device loses readings.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorinstrumentsdonotfit
      - alert: InquisitorQueueGrows
        expr: sum by (job, namespace) (inquisitor_inquiries_queued{job="inquisitor"}) > 100
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} inquiries have been waiting"
          description: More is submitted than the members run.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorqueuegrows
      - alert: InquisitorNoStepSlots
        expr: max by (job, namespace) (inquisitor_step_slots{job="inquisitor"} and inquisitor_raft_leader{job="inquisitor"} == 1) == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: No host can run steps
          description: The members run no steps, and no worker is connected to the leader. Inquiries are accepted but make no progress.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitornostepslots
      - alert: InquisitorStepsWait
        expr: max by (job, namespace) (inquisitor_steps_waiting{job="inquisitor"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} steps are waiting for a slot"
          description: For 15 minutes, there have been more steps to run than free slots.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorstepswait
      - alert: InquisitorInquiryStalls
        expr: max by (job, namespace) (inquisitor_inquiry_longest_stall_seconds{job="inquisitor"}) > 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "An inquiry has got no further for {{ $value | humanizeDuration }}"
          description: None of its steps has begun or ended in that time.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorinquirystalls
      - alert: InquisitorPluginLeftAlone
        expr: max by (job, namespace) (inquisitor_breakers_open{job="inquisitor"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} plugins fail again and again"
          description: For a quarter of an hour, the host has called them only now and then, to see whether they work.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorpluginleftalone
      - alert: InquisitorAlarmReceiverFails
        expr: max by (job, namespace) (inquisitor_alarm_receivers_failing{job="inquisitor"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} alarm receivers do not accept their notices"
          description: An alarm may have reached nobody. The leader's log names the inquiry, the receiver and the reason.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitoralarmreceiverfails
      - alert: InquisitorDataDamaged
        expr: sum by (job, namespace, instance) (inquisitor_store_lost{job="inquisitor"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has damaged data"
          description: No member has a sound copy. Repair the data before the backups that have them are deleted.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitordatadamaged
      - alert: InquisitorDataRepaired
        expr: max by (job, namespace, instance) (inquisitor_store_repairs_total{job="inquisitor"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged data"
          description: The member's disk may be failing.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitordatarepaired
      - alert: InquisitorBackupOld
        expr: time() - (max by (job, namespace) (inquisitor_last_backup_timestamp_seconds{job="inquisitor"}) > 0) > 172800
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The last backup is {{ $value | humanizeDuration }} old"
          description: No member has finished a backup for two days.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorbackupold
      - alert: InquisitorDeclaredDrift
        expr: max by (job, namespace) (inquisitor_declared_drift{job="inquisitor"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} declared manifests are not as declared"
          description: What runs has not been what MANIFEST_DIR declares for 15 minutes.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitordeclareddrift
      - alert: InquisitorDeclaredBroken
        expr: max by (job, namespace) (inquisitor_declared_manifests{job="inquisitor", state="broken"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} declared manifests are broken"
          description: GET /v1/manifests has their diagnostics.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitordeclaredbroken
      - alert: InquisitorManifestsInvalid
        expr: |
          sum by (job, namespace) (rate(inquisitor_manifest_validation_errors_total{job="inquisitor"}[30m]))
            / sum by (job, namespace) (rate(inquisitor_manifest_validations_total{job="inquisitor"}[30m])) > 0.5
        for: 30m
        labels:
          severity: info
        annotations:
          summary: "{{ $value | humanizePercentage }} of the submitted manifests are invalid"
          description: A client probably submits the same broken manifest again and again.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitormanifestsinvalid

  - name: inquisitor-service
    rules:
      - alert: InquisitorErrors
        expr: |
          sum by (job, namespace) (rate(inquisitor_http_requests_total{job="inquisitor", status=~"5.."}[5m]))
            / sum by (job, namespace) (rate(inquisitor_http_requests_total{job="inquisitor"}[5m])) > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests fail"
          description: More than one request in twenty was answered with a status of 500 or above.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorerrors
      - alert: InquisitorWorkerWithoutMembers
        expr: inquisitor_worker_members_ready{job="inquisitor"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The worker {{ $labels.instance }} reaches no ready member"
          description: The worker can neither forward requests nor take steps.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorworkerwithoutmembers
      - alert: InquisitorSlow
        expr: |
          histogram_quantile(0.99, sum by (job, namespace, le) (rate(inquisitor_http_request_duration_seconds_bucket{job="inquisitor", route!~".*/events|/v1/plugins"}[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "One request in a hundred takes more than {{ $value | humanizeDuration }}"
          description: Event streams and uploads of plugins are not counted.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorslow
      - alert: InquisitorAccessDenied
        expr: sum by (job, namespace, reason) (rate(inquisitor_access_denied_total{job="inquisitor"}[5m])) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} requests in a second are refused: {{ $labels.reason }}"
          description: A client has a wrong or an expired key, or somebody is trying keys.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitoraccessdenied

      - alert: InquisitorPanics
        expr: sum by (job, namespace, instance) (increase(inquisitor_http_panics_total{job="inquisitor"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "A defect of the host ended {{ $value | humanize }} requests of {{ $labels.instance }}"
          description: Each is an error in the log of that host.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorpanics

  - name: inquisitor-resources
    rules:
      - alert: InquisitorLedgerForked
        expr: inquisitor_ledger_forked{job="inquisitor"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has another ledger than its cluster"
          description: A member was started from an older copy, and the cluster has lost changes that it had confirmed. Stop this member and back it up, repeat the lost changes, and start the member with an empty data directory.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorledgerforked
      - alert: InquisitorLogLinesDropped
        expr: sum by (job, namespace, instance) (increase(inquisitor_log_lines_dropped_total{job="inquisitor"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has dropped {{ $value | humanize }} log lines"
          description: Nothing reads the host's standard error, or the reader is too slow. Watches go on.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorloglinesdropped
      - alert: InquisitorDataEphemeral
        expr: inquisitor_data_ephemeral{job="inquisitor"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The data of {{ $labels.instance }} are on no volume"
          description: The data directory is on the container's own file system, so the data are lost when the container is replaced. Make a backup before you mount a volume.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitordataephemeral
      - alert: InquisitorDiskAlmostFull
        expr: |
          inquisitor_volume_free_bytes{job="inquisitor"}
            < clamp_max(inquisitor_volume_size_bytes{job="inquisitor"} * 0.25, 1073741824)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The volume for {{ $labels.folder }} of {{ $labels.instance }} has {{ $value | humanize1024 }}B left"
          description: Below a fifth (512 MiB at most) the member takes in nothing new; below half of that, instruments wait. Enlarge the volume; the member goes on by itself.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitordiskalmostfull
      - alert: InquisitorTenantNearQuota
        expr: |
          max by (job, namespace, tenant) (inquisitor_tenant_stored_bytes{job="inquisitor-measurements"})
            / max by (job, namespace, tenant) (inquisitor_tenant_quota_bytes{job="inquisitor-measurements"}) > 0.9
          or max by (job, namespace, tenant) (inquisitor_tenant_stored_inquiries{job="inquisitor-measurements"})
            / max by (job, namespace, tenant) (inquisitor_tenant_quota_inquiries{job="inquisitor-measurements"}) > 0.9
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.tenant }} has stored {{ $value | humanizePercentage }} of what it may"
          description: At its quota, the tenant can submit nothing new, and beyond its bytes instruments bring nothing.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitortenantnearquota
      - alert: InquisitorDiskFillsUp
        expr: predict_linear(inquisitor_volume_free_bytes{job="inquisitor"}[6h], 4 * 24 * 3600) < 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The volume for {{ $labels.folder }} of {{ $labels.instance }} will be full within four days"
          description: That is where the growth of the last six hours leads.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitordiskfillsup
      - alert: InquisitorStoreGrows
        expr: |
          sum by (job, namespace, instance) (inquisitor_store_bytes{job="inquisitor"})
            > 2 * sum by (job, namespace, instance) (inquisitor_store_bytes{job="inquisitor"} offset 1d)
          and sum by (job, namespace, instance) (inquisitor_store_bytes{job="inquisitor"}) > 1e9
        for: 1h
        labels:
          severity: info
        annotations:
          summary: "The stores of {{ $labels.instance }} doubled within a day, to {{ $value | humanize1024 }}B"
          description: The dashboard shows which store grows.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorstoregrows
      - alert: InquisitorCertificateExpires
        expr: |
          certmanager_certificate_expiration_timestamp_seconds{name=~".*inquisitor.*"} - time() < 14 * 24 * 3600
            or probe_ssl_earliest_cert_expiry{job=~".*inquisitor.*"} - time() < 14 * 24 * 3600
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A certificate expires in {{ $value | humanizeDuration }}"
          description: It should have been renewed by now. The hosts read certificate files again when they change.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorcertificateexpires
      - alert: InquisitorCertificateNotReloaded
        expr: sum by (job, namespace, instance) (increase(inquisitor_tls_reload_failures_total{job="inquisitor"}[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot use its new certificate"
          description: The one before it stays in use until it expires. The log says what is wrong with the files.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorcertificatenotreloaded
      - alert: InquisitorManyOpenFiles
        expr: process_open_fds{job="inquisitor"} / process_max_fds{job="inquisitor"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of the files open that it may"
          description: Connections are not closed, or there are very many clients.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitormanyopenfiles
      # kube-prometheus-stack drops the limit that cAdvisor reports, and has that of kube-state-metrics instead.
      - alert: InquisitorMemoryHigh
        expr: |
          max by (namespace, pod) (container_memory_working_set_bytes{container="inquisitor"})
            / (
              max by (namespace, pod) (kube_pod_container_resource_limits{container="inquisitor", resource="memory"})
              or max by (namespace, pod) (container_spec_memory_limit_bytes{container="inquisitor"} > 0)
            ) > 0.9
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.pod }} uses {{ $value | humanizePercentage }} of its memory limit"
          description: Raise the limit before the container is killed.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitormemoryhigh

  # What inquiries measure: GET /v1/metrics, which takes a key. Any number of members may be asked for the same.
  # `without (instance, pod)` merges the members and keeps the labels of a watch, so that Alertmanager can route by them.
  - name: inquisitor-measurements
    rules:
      - alert: InquisitorNoMeasurements
        expr: |
          max by (job, namespace) (up{job="inquisitor-measurements"}) == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot read what is measured"
          description: No member answers GET /v1/metrics; the other alerts on measurements are blind.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitornomeasurements
      - alert: InquisitorSeriesOmitted
        expr: |
          max by (job, namespace, tenant) (inquisitor_series_omitted{job="inquisitor-measurements"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} series of {{ $labels.tenant }} are left out of its measurements"
          description: States, alarms and readings are left out last. Alerts on the other series are blind. Raise the tenant's limit.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorseriesomitted
      - alert: InquisitorNoReading
        expr: |
          time() - max without (instance, pod) (inquisitor_instrument_last_reading_timestamp_seconds{job="inquisitor-measurements"})
            > 120 + (
              max without (instance, pod) (inquisitor_instrument_max_gap_seconds{job="inquisitor-measurements"})
              or 3 * max without (instance, pod) (inquisitor_instrument_probe_interval_seconds{job="inquisitor-measurements"})
            )
            unless on (job, namespace, tenant, inquiry) (
              inquisitor_site_watch_info{job="inquisitor-measurements"}
                and on (job, namespace, tenant, site) inquisitor_site_connected{job="inquisitor-measurements"} == 0
            )
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instrument }} of {{ $labels.inquiry }} has brought no reading for {{ $value | humanizeDuration }}"
          description: That is two minutes more than its max_gap, or than three of its probe intervals. Readings that an axiom excludes do not count.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitornoreading
      - alert: InquisitorInstrumentDown
        expr: |
          max without (instance, pod) (inquisitor_instrument_up{job="inquisitor-measurements"}) == 0
            and on (job, namespace, tenant, inquiry, instrument)
              time() - inquisitor_instrument_last_reading_timestamp_seconds{job="inquisitor-measurements"}
                <= 120 + inquisitor_instrument_max_gap_seconds{job="inquisitor-measurements"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instrument }} of {{ $labels.inquiry }} does not answer"
          description: Its polls have failed for five minutes. InquisitorNoReading takes over when its max_gap has passed.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorinstrumentdown
      - alert: InquisitorValueStale
        # The `instrument` of a channel is `ID@[CHANNEL]`. `subject` gets the ID.
        expr: |
          label_replace(
            time() - max without (instance, pod) (inquisitor_reading_timestamp_seconds{job="inquisitor-measurements"}) < 86400,
            "subject", "$1", "instrument", `(.+?)(@\[.*)?`
          )
            unless on (job, namespace, tenant, inquiry, instrument, quantity) (
              inquisitor_reading{job="inquisitor-measurements"}
                or inquisitor_reading_total{job="inquisitor-measurements"}
                or inquisitor_reading_info{job="inquisitor-measurements"}
            )
            and on (job, namespace, tenant, inquiry, subject)
              label_replace(inquisitor_instrument_up{job="inquisitor-measurements"} == 1, "subject", "$1", "instrument", "(.*)")
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instrument }} of {{ $labels.inquiry }} has no present {{ $labels.quantity }}"
          description: The instrument answers, but this value of it is missing or impossible.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorvaluestale
      - alert: InquisitorInstrumentDiffers
        expr: |
          max without (instance, pod) (avg_over_time(inquisitor_instrument_agrees{job="inquisitor-measurements"}[15m])) < 0.5
            and on (job, namespace, tenant, inquiry)
              max by (job, namespace, tenant, inquiry) (inquisitor_inquiry_running{job="inquisitor-measurements"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instrument }} of {{ $labels.inquiry }} differs in {{ $labels.quantity }}"
          description: For most of a quarter of an hour it was farther from the others than the uncertainties explain, or an axiom excluded what it read.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorinstrumentdiffers
      - alert: InquisitorRequirementInDanger
        expr: |
          min without (instance, pod, quantity, unit) (predict_linear(inquisitor_requirement_margin{job="inquisitor-measurements"}[1h], 3600)) < 0
            and on (job, namespace, tenant, inquiry)
              max by (job, namespace, tenant, inquiry) (inquisitor_inquiry_running{job="inquisitor-measurements"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.subject }} of {{ $labels.inquiry }} leaves the limits of {{ $labels.requirement }} within an hour"
          description: That is where the last hour leads, or it is there already.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorrequirementindanger
      - alert: InquisitorOutOfLimits
        expr: |
          max without (instance, pod, state) (inquisitor_requirement_state{job="inquisitor-measurements", state="alarm"})
            unless on (job, namespace, tenant, inquiry) inquisitor_alarms{job="inquisitor-measurements", status="open"} == 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.subject }} of {{ $labels.inquiry }} is outside the limits of {{ $labels.requirement }}"
          description: The latest reading is beyond a limit, and no allowance covers it.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitoroutoflimits
      - alert: InquisitorRequirementNotMet
        expr: |
          max without (instance, pod, decision) (inquisitor_requirement_decision{job="inquisitor-measurements", decision="does_not_conform"}) == 1
            and on (job, namespace, tenant, inquiry)
              time() - max by (job, namespace, tenant, inquiry) (inquisitor_finding_timestamp_seconds{job="inquisitor-measurements"}) < 86400
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.inquiry }} does not meet {{ $labels.requirement }}"
          description: It was decided against within the last day.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorrequirementnotmet
      - alert: InquisitorSiteUnreachable
        expr: max by (job, namespace, tenant, site) (inquisitor_site_connected{job="inquisitor-measurements"}) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The site {{ $labels.site }} does not report"
          description: Its link, its power or its computer has failed. The centre does not see its readings.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorsiteunreachable
      - alert: InquisitorSiteRefusesWatch
        expr: max by (job, namespace, tenant, site) (inquisitor_site_problems{job="inquisitor-measurements"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The site {{ $labels.site }} has a problem, such as a watch that does not run or does not deliver"
          description: The page Sites shows the problem.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorsiterefuseswatch
      - alert: InquisitorSiteClockWrong
        expr: max by (job, namespace, tenant, site) (abs(inquisitor_site_clock_offset_seconds{job="inquisitor-measurements"})) > 60
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The clock of the site {{ $labels.site }} is wrong by {{ $value | humanizeDuration }}"
          description: The centre corrects its readings, but the site's own messages have wrong times.
          runbook_url: https://github.com/wadelabs/inquisitor/blob/main/docs/operate/alerts.md#inquisitorsiteclockwrong
