# Prometheus alert rules for the scrape job "sojourn". See docs/guides/monitoring.md.
# Test with: promtool test rules rules.test.yaml
groups:
  - name: sojourn
    rules:
      - alert: SojournUnreachable
        expr: sum by (job) (up{job="sojourn"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: Prometheus cannot scrape any Sojourn member}

      - alert: SojournNoLeader
        expr: max by (job) (sojourn_leader) == 0
        for: 20s
        labels: {severity: critical}
        annotations: {summary: "The cluster has no leader, so all logins fail"}

      - alert: SojournMemberAway
        expr: max by (job) (sum by (job, instance) (sojourn_members{state!="alive"})) > 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} cluster member(s) are down"}

      # Compares the login failure rate with that of the last 24 hours. Requires more than 20
      # failures, so that a few typos on a quiet server do not fire the alert.
      - alert: SojournLoginsFail
        expr: |
          sum by (job) (rate(am_authentication_count{outcome="failure"}[10m])) / sum by (job) (rate(am_authentication_count{outcome!="timeout"}[10m]))
            > 2 * sum by (job) (rate(am_authentication_count{outcome="failure"}[1d])) / sum by (job) (rate(am_authentication_count{outcome!="timeout"}[1d]))
          and sum by (job) (increase(am_authentication_count{outcome="failure"}[10m])) > 20
        labels: {severity: warning}
        annotations: {summary: "{{ $value | humanizePercentage }} of logins are failing, more than twice the rate of the last 24 hours"}

      # The same comparison for each journey, because a broken journey may be a small share of all logins.
      - alert: SojournJourneyFails
        expr: |
          sum by (job, realm, tree) (rate(sojourn_journey_outcomes_total{outcome="failure"}[30m])) / sum by (job, realm, tree) (rate(sojourn_journey_outcomes_total[30m]))
            > 2 * sum by (job, realm, tree) (rate(sojourn_journey_outcomes_total{outcome="failure"}[1d])) / sum by (job, realm, tree) (rate(sojourn_journey_outcomes_total[1d]))
          and sum by (job, realm, tree) (increase(sojourn_journey_outcomes_total{outcome="failure"}[30m])) > 20
        labels: {severity: warning}
        annotations: {summary: "{{ $value | humanizePercentage }} of logins with journey {{ $labels.tree }} in realm {{ $labels.realm }} are failing, more than twice the rate of the last 24 hours"}

      - alert: SojournMemberSlow
        expr: |
          sojourn_login_median_seconds > on (job) group_left 3 * min by (job) (sojourn_login_median_seconds)
          and sojourn_login_median_seconds > on (job) group_left 0.05 + min by (job) (sojourn_login_median_seconds)
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The median login on {{ $labels.instance }} takes {{ $value | humanizeDuration }}, more than three times as long as on the fastest member"}

      - alert: SojournDiskSlow
        expr: histogram_quantile(0.5, sum by (job, instance, le) (rate(sojourn_disk_flush_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to flush a write"}

      # A promotion continues from the best standby member, so one that has caught up is enough.
      - alert: SojournStandbyBehind
        expr: min by (job) (sojourn_standby_lag_seconds and sojourn_standby == 1) > 60
        labels: {severity: warning}
        annotations: {summary: "The standby site is {{ $value | humanizeDuration }} behind the primary site"}

      - alert: SojournLeaseWithheld
        expr: sojourn_lease_withheld == 1
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is too slow or too distant for a read lease, so each of its reads waits for the leader"}

      - alert: SojournReleasesDiffer
        expr: count by (job) (count by (job, version) (sojourn_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "The cluster has been running {{ $value }} different releases for more than a day"}

      - alert: SojournJourneysLost
        expr: sum by (job) (increase(sojourn_journeys_lost_total[5m])) > 0
        labels: {severity: warning}
        annotations: {summary: Logins in progress were lost because too many members failed at once}

      - alert: SojournStoreSlow
        expr: sum by (job, instance) (rate(am_cts_task_seconds_total[90s])) / sum by (job, instance) (rate(am_cts_task_count[90s])) > 0.1
        for: 3m
        labels: {severity: warning}
        annotations: {summary: "Token store operations on {{ $labels.instance }} take {{ $value | humanizeDuration }} on average"}

      # The delay covers the moment in which the clocks of all members are stepped one after another.
      - alert: SojournClockSkewed
        expr: sojourn_clock_offset_seconds and sojourn_clock_skewed == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} serves no requests because its clock is off by {{ $value | humanizeDuration }}"}

      - alert: SojournClockDrifts
        expr: abs(sojourn_clock_offset_seconds) > 2 unless sojourn_clock_skewed == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The clock of {{ $labels.instance }} differs from the other members' clocks by {{ $value | humanizeDuration }}"}

      # Above 1, more token checks read the disk.
      - alert: SojournRevocationsHigh
        expr: max by (job, instance) (sojourn_store_revocations_fill_ratio) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The revocation list on {{ $labels.instance }} is at {{ $value | humanizePercentage }} of its capacity"}

      # A member below limits.minFreeDisk gives up leadership. If all members are below it, logins fail.
      - alert: SojournDiskLow
        expr: max by (job, instance) (sojourn_disk_level) > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} is nearly full"}

      - alert: SojournDiskFills
        expr: min by (job, instance) (predict_linear(sojourn_disk_free_bytes[6h], 86400)) < 536870912
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} is predicted to be full within a day"}

      - alert: SojournCertificateRenewalFails
        expr: max by (job) (sojourn_certificate_renewal_due) == 1
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "ACME has failed to get a certificate for an hour: run sojourn doctor"}

      - alert: SojournCertificateEnds
        expr: min by (job, instance, certificate) (sojourn_certificate_end_timestamp_seconds) - time() < 14 * 86400
        labels: {severity: warning}
        annotations: {summary: "The certificate {{ $labels.certificate }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}: renew it"}
