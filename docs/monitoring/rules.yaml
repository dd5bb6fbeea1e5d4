# Alerts for the job "sojourn", as docs/guides/monitoring.md has Prometheus ask for it.
# Tested by: promtool test rules rules.test.yaml
groups:
  - name: sojourn
    rules:
      - alert: SojournUnreachable
        expr: sum by (job) (up{job="sojourn"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: No member answers Prometheus}

      - alert: SojournNoLeader
        expr: max by (job) (sojourn_leader) == 0
        for: 20s
        labels: {severity: critical}
        annotations: {summary: "No member leads, so nobody can log in"}

      - alert: SojournMemberAway
        expr: max by (job) (sum by (job, instance) (sojourn_members{state!="alive"})) > 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} of the cluster's members are away"}

      # The share of logins that fail, beside that of the day before, where there are enough
      # to say so.
      - alert: SojournLoginsFail
        expr: |
          sum by (job) (rate(am_authentication_count{outcome="failure"}[10m])) / sum by (job) (rate(am_authentication_count{outcome!="timeout"}[10m]))
            > 2 * sum by (job) (rate(am_authentication_count{outcome="failure"}[1d])) / sum by (job) (rate(am_authentication_count{outcome!="timeout"}[1d]))
          and sum by (job) (increase(am_authentication_count{outcome="failure"}[10m])) > 20
        labels: {severity: warning}
        annotations: {summary: "{{ $value | humanizePercentage }} of the logins fail, twice as many as on the day before"}

      # The same for each journey: the one that broke may be a small part of all.
      - alert: SojournJourneyFails
        expr: |
          sum by (job, realm, tree) (rate(sojourn_journey_outcomes_total{outcome="failure"}[30m])) / sum by (job, realm, tree) (rate(sojourn_journey_outcomes_total[30m]))
            > 2 * sum by (job, realm, tree) (rate(sojourn_journey_outcomes_total{outcome="failure"}[1d])) / sum by (job, realm, tree) (rate(sojourn_journey_outcomes_total[1d]))
          and sum by (job, realm, tree) (increase(sojourn_journey_outcomes_total{outcome="failure"}[30m])) > 20
        labels: {severity: warning}
        annotations: {summary: "{{ $value | humanizePercentage }} of the journeys {{ $labels.tree }} in realm {{ $labels.realm }} fail, twice as many as on the day before"}

      - alert: SojournMemberSlow
        expr: |
          sojourn_login_median_seconds > on (job) group_left 3 * min by (job) (sojourn_login_median_seconds)
          and sojourn_login_median_seconds > on (job) group_left 0.05 + min by (job) (sojourn_login_median_seconds)
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A login takes {{ $value | humanizeDuration }} at {{ $labels.instance }}, more than three times as long as elsewhere"}

      - alert: SojournDiskSlow
        expr: histogram_quantile(0.5, sum by (job, instance, le) (rate(sojourn_disk_flush_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to keep a write"}

      - alert: SojournReleasesDiffer
        expr: count by (job) (count by (job, version) (sojourn_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} releases run in one cluster for more than a day"}

      - alert: SojournJourneysLost
        expr: sum by (job) (increase(sojourn_journeys_lost_total[5m])) > 0
        labels: {severity: warning}
        annotations: {summary: Logins in progress were lost with the members that held them}

      - alert: SojournStoreSlow
        expr: sum by (job, instance) (rate(am_cts_task_seconds_total[90s])) / sum by (job, instance) (rate(am_cts_task_count[90s])) > 0.1
        for: 3m
        labels: {severity: warning}
        annotations: {summary: "The token store of {{ $labels.instance }} takes {{ $value | humanizeDuration }} on average"}

      # A member below limits.minFreeDisk leads only if all are: then nobody can log in.
      - alert: SojournDiskLow
        expr: max by (job, instance) (sojourn_disk_level) > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} is nearly full"}

      - alert: SojournDiskFills
        expr: min by (job, instance) (predict_linear(sojourn_disk_free_bytes[6h], 86400)) < 536870912
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} is full within a day, if it goes on like this"}

      - alert: SojournCertificateEnds
        expr: min by (job, instance, certificate) (sojourn_certificate_end_timestamp_seconds) - time() < 14 * 86400
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.certificate }} of {{ $labels.instance }} runs out in {{ $value | humanizeDuration }}: put a new one into its file"}
