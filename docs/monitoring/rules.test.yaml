# Tests when each alert fires and when it must not. Run with: promtool test rules rules.test.yaml
# The scrape interval is 15 s. Each test changes some series of a healthy cluster.
rule_files: [rules.yaml]
evaluation_interval: 15s
tests:
  - name: the cluster is healthy
    interval: 15s
    input_series:
      - {series: 'up{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="b"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="c"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="b"}', values: '0x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="alive"}', values: '3x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="dead"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="left"}', values: '0x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+9x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0+1x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="timeout"}', values: '0+1x60'}
      - {series: 'sojourn_journeys_lost_total{job="sojourn",instance="a"}', values: '0x60'}
      - {series: 'am_cts_task_count{job="sojourn",instance="a",outcome="success"}', values: '0+100x60'}
      - {series: 'am_cts_task_seconds_total{job="sojourn",instance="a",outcome="success"}', values: '0+1x60'}
      - {series: 'sojourn_disk_level{job="sojourn",instance="a"}', values: '0x60'}
      - {series: 'sojourn_disk_free_bytes{job="sojourn",instance="a"}', values: '9e9-1e5x60'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples: []
  - name: the leader fails, and a new one is elected by the next scrape
    interval: 15s
    input_series:
      - {series: 'up{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="b"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="c"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="a"}', values: '1x30 0x30'}
      - {series: 'sojourn_leader{job="sojourn",instance="b"}', values: '0x31 1x29'}
      - {series: 'sojourn_leader{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="alive"}', values: '3x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="dead"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="left"}', values: '0x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+9x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0+1x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="timeout"}', values: '0+1x60'}
      - {series: 'sojourn_journeys_lost_total{job="sojourn",instance="a"}', values: '0x60'}
      - {series: 'am_cts_task_count{job="sojourn",instance="a",outcome="success"}', values: '0+100x60'}
      - {series: 'am_cts_task_seconds_total{job="sojourn",instance="a",outcome="success"}', values: '0+1x60'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples: []
  - name: a member is restarted
    interval: 15s
    input_series:
      - {series: 'up{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="b"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="c"}', values: '1x30 0x3 1x27'}
      - {series: 'sojourn_leader{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="b"}', values: '0x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="alive"}', values: '3x30 2x3 3x27'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="dead"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="left"}', values: '0x30 1x3 0x27'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+9x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0+1x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="timeout"}', values: '0+1x60'}
      - {series: 'sojourn_journeys_lost_total{job="sojourn",instance="a"}', values: '0x60'}
      - {series: 'am_cts_task_count{job="sojourn",instance="a",outcome="success"}', values: '0+100x60'}
      - {series: 'am_cts_task_seconds_total{job="sojourn",instance="a",outcome="success"}', values: '0+1x60'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples: []
  - name: no member can be scraped
    interval: 15s
    input_series:
      - {series: 'up{job="sojourn",instance="a"}', values: '1x30 0x30'}
      - {series: 'up{job="sojourn",instance="b"}', values: '1x30 0x30'}
      - {series: 'up{job="sojourn",instance="c"}', values: '1x30 0x30'}
      - {series: 'sojourn_leader{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="b"}', values: '0x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="alive"}', values: '3x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="dead"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="left"}', values: '0x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+9x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0+1x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="timeout"}', values: '0+1x60'}
      - {series: 'sojourn_journeys_lost_total{job="sojourn",instance="a"}', values: '0x60'}
      - {series: 'am_cts_task_count{job="sojourn",instance="a",outcome="success"}', values: '0+100x60'}
      - {series: 'am_cts_task_seconds_total{job="sojourn",instance="a",outcome="success"}', values: '0+1x60'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="SojournUnreachable"}', value: 1}
  - name: there is no leader
    interval: 15s
    input_series:
      - {series: 'up{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="b"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="c"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="a"}', values: '1x30 0x30'}
      - {series: 'sojourn_leader{job="sojourn",instance="b"}', values: '0x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="alive"}', values: '3x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="dead"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="left"}', values: '0x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+9x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0+1x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="timeout"}', values: '0+1x60'}
      - {series: 'sojourn_journeys_lost_total{job="sojourn",instance="a"}', values: '0x60'}
      - {series: 'am_cts_task_count{job="sojourn",instance="a",outcome="success"}', values: '0+100x60'}
      - {series: 'am_cts_task_seconds_total{job="sojourn",instance="a",outcome="success"}', values: '0+1x60'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="SojournNoLeader"}', value: 1}
  - name: a member stays down
    interval: 15s
    input_series:
      - {series: 'up{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="b"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="c"}', values: '1x30 0x30'}
      - {series: 'sojourn_leader{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="b"}', values: '0x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="alive"}', values: '3x30 2x30'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="dead"}', values: '0x30 1x30'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="left"}', values: '0x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+9x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0+1x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="timeout"}', values: '0+1x60'}
      - {series: 'sojourn_journeys_lost_total{job="sojourn",instance="a"}', values: '0x60'}
      - {series: 'am_cts_task_count{job="sojourn",instance="a",outcome="success"}', values: '0+100x60'}
      - {series: 'am_cts_task_seconds_total{job="sojourn",instance="a",outcome="success"}', values: '0+1x60'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="SojournMemberAway"}', value: 1}
  - name: an attacker guesses passwords, hours after the start
    interval: 1m
    input_series:
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+36x180'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0+4x170 760+80x10'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 3h
        exp_samples:
          - {labels: '{alertname="SojournLoginsFail"}', value: 1}
  - name: a few users mistype their passwords
    interval: 15s
    input_series:
      - {series: 'up{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="b"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="c"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="b"}', values: '0x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="alive"}', values: '3x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="dead"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="left"}', values: '0x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+9x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0x40 1+1x20'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="timeout"}', values: '0+1x60'}
      - {series: 'sojourn_journeys_lost_total{job="sojourn",instance="a"}', values: '0x60'}
      - {series: 'am_cts_task_count{job="sojourn",instance="a",outcome="success"}', values: '0+100x60'}
      - {series: 'am_cts_task_seconds_total{job="sojourn",instance="a",outcome="success"}', values: '0+1x60'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples: []
  - name: logins in progress are lost
    interval: 15s
    input_series:
      - {series: 'up{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="b"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="c"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="b"}', values: '0x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="alive"}', values: '3x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="dead"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="left"}', values: '0x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+9x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0+1x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="timeout"}', values: '0+1x60'}
      - {series: 'sojourn_journeys_lost_total{job="sojourn",instance="a"}', values: '0x40 2x20'}
      - {series: 'am_cts_task_count{job="sojourn",instance="a",outcome="success"}', values: '0+100x60'}
      - {series: 'am_cts_task_seconds_total{job="sojourn",instance="a",outcome="success"}', values: '0+1x60'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="SojournJourneysLost"}', value: 1}
  - name: the disk is slow
    interval: 15s
    input_series:
      - {series: 'up{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="b"}', values: '1x60'}
      - {series: 'up{job="sojourn",instance="c"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="b"}', values: '0x60'}
      - {series: 'sojourn_leader{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="alive"}', values: '3x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="dead"}', values: '0x60'}
      - {series: 'sojourn_members{job="sojourn",instance="a",state="left"}', values: '0x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="success"}', values: '0+9x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="failure"}', values: '0+1x60'}
      - {series: 'am_authentication_count{job="sojourn",instance="a",outcome="timeout"}', values: '0+1x60'}
      - {series: 'sojourn_journeys_lost_total{job="sojourn",instance="a"}', values: '0x60'}
      - {series: 'am_cts_task_count{job="sojourn",instance="a",outcome="success"}', values: '0+100x60'}
      - {series: 'am_cts_task_seconds_total{job="sojourn",instance="a",outcome="success"}', values: '0+1x30 31+20x30'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="SojournStoreSlow"}', value: 1}
  - name: revocations approach the capacity of the filter
    interval: 1m
    input_series:
      - {series: 'sojourn_store_revocations_fill_ratio{job="sojourn",instance="a"}', values: '0.7x20 0.9x20'}
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{alertname="SojournRevocationsHigh"}', value: 1}]
  - name: a member's disk fills up, by 40 MB a minute
    interval: 1m
    input_series:
      - {series: 'sojourn_disk_free_bytes{job="sojourn",instance="a"}', values: '9e9x240'}
      - {series: 'sojourn_disk_free_bytes{job="sojourn",instance="b"}', values: '9e9-4e7x240'}
      - {series: 'sojourn_disk_level{job="sojourn",instance="a"}', values: '0x240'}
      - {series: 'sojourn_disk_level{job="sojourn",instance="b"}', values: '0x211 1x28'}
    alert_rule_test:
      - alertname: SojournDiskFills
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: warning, job: sojourn, instance: b}
            exp_annotations: {summary: "The disk of b is predicted to be full within a day"}
      - {alertname: SojournDiskLow, eval_time: 210m, exp_alerts: []}
      - alertname: SojournDiskLow
        eval_time: 214m
        exp_alerts:
          - exp_labels: {severity: critical, job: sojourn, instance: b}
            exp_annotations: {summary: "The disk of b is nearly full"}
  - name: the standby site stops receiving the log
    interval: 1m
    input_series:
      - {series: 'sojourn_standby{job="sojourn",instance="a"}', values: '0x5'}
      - {series: 'sojourn_standby{job="sojourn",instance="s"}', values: '1x5'}
      - {series: 'sojourn_standby_lag_seconds{job="sojourn",instance="a"}', values: '0x5'}
      - {series: 'sojourn_standby_lag_seconds{job="sojourn",instance="s"}', values: '0+60x5'}
    alert_rule_test:
      - {alertname: SojournStandbyBehind, eval_time: 1m, exp_alerts: []}
      - alertname: SojournStandbyBehind
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: sojourn}
            exp_annotations: {summary: "The standby site is 2m 0s behind the primary site"}
  - name: one clock is three hours ahead, another ten seconds behind
    interval: 15s
    input_series:
      - {series: 'sojourn_clock_skewed{job="sojourn",instance="a"}', values: '1x60'}
      - {series: 'sojourn_clock_offset_seconds{job="sojourn",instance="a"}', values: '10800x60'}
      - {series: 'sojourn_clock_skewed{job="sojourn",instance="b"}', values: '0x60'}
      - {series: 'sojourn_clock_offset_seconds{job="sojourn",instance="b"}', values: '-10x60'}
      - {series: 'sojourn_clock_skewed{job="sojourn",instance="c"}', values: '0x60'}
      - {series: 'sojourn_clock_offset_seconds{job="sojourn",instance="c"}', values: '0.01x60'}
    alert_rule_test:
      - alertname: SojournClockSkewed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: sojourn, instance: a}
            exp_annotations: {summary: "a serves no requests because its clock is off by 3h 0m 0s"}
      - alertname: SojournClockDrifts
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: sojourn, instance: b}
            exp_annotations: {summary: "The clock of b differs from the other members' clocks by 10s"}
  - name: a certificate expires in ten days, another in thirty
    interval: 15s
    input_series:
      - {series: 'sojourn_certificate_end_timestamp_seconds{job="sojourn",instance="a",certificate="http.tlsCert"}', values: '864000x60'}
      - {series: 'sojourn_certificate_end_timestamp_seconds{job="sojourn",instance="a",certificate="cluster.tlsCert"}', values: '2592000x60'}
    promql_expr_test:
      - expr: group by (alertname, certificate) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="SojournCertificateEnds", certificate="http.tlsCert"}', value: 1}
  - name: one renewal takes ten minutes, and the next one keeps failing
    interval: 1m
    input_series:
      - {series: 'sojourn_certificate_renewal_due{job="sojourn",instance="a"}', values: '1x10 0x50 1x70'}
    promql_expr_test:
      - expr: group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[2h]))
        eval_time: 110m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 130m
        exp_samples: [{labels: '{alertname="SojournCertificateRenewalFails"}', value: 1}]
  - name: one journey of two breaks, hours after the start
    interval: 1m
    input_series:
      - {series: 'sojourn_journey_outcomes_total{job="sojourn",instance="a",realm="/",tree="Login",outcome="success"}', values: '0+90x400'}
      - {series: 'sojourn_journey_outcomes_total{job="sojourn",instance="a",realm="/",tree="Login",outcome="failure"}', values: '0+10x400'}
      - {series: 'sojourn_journey_outcomes_total{job="sojourn",instance="a",realm="/",tree="Passkey",outcome="success"}', values: '0+5x300 1500x100'}
      - {series: 'sojourn_journey_outcomes_total{job="sojourn",instance="a",realm="/",tree="Passkey",outcome="failure"}', values: '0x300 5+5x100'}
    promql_expr_test:
      - expr: group by (alertname, tree) (ALERTS{alertstate="firing"})
        eval_time: 299m
        exp_samples: []
      - expr: group by (alertname, tree) (ALERTS{alertstate="firing"})
        eval_time: 330m
        exp_samples: [{labels: '{alertname="SojournJourneyFails",tree="Passkey"}', value: 1}]
  - name: one member is slow, and another has a slow disk
    interval: 1m
    input_series:
      - {series: 'sojourn_login_median_seconds{job="sojourn",instance="a"}', values: '0.04x60'}
      - {series: 'sojourn_login_median_seconds{job="sojourn",instance="b"}', values: '0.05x60'}
      - {series: 'sojourn_login_median_seconds{job="sojourn",instance="c"}', values: '0.04x30 0.4x30'}
      - {series: 'sojourn_disk_flush_seconds_bucket{job="sojourn",instance="a",le="0.005"}', values: '0+60x60'}
      - {series: 'sojourn_disk_flush_seconds_bucket{job="sojourn",instance="a",le="0.25"}', values: '0+60x60'}
      - {series: 'sojourn_disk_flush_seconds_bucket{job="sojourn",instance="a",le="+Inf"}', values: '0+60x60'}
      - {series: 'sojourn_disk_flush_seconds_bucket{job="sojourn",instance="b",le="0.005"}', values: '0+60x30 1800x30'}
      - {series: 'sojourn_disk_flush_seconds_bucket{job="sojourn",instance="b",le="0.25"}', values: '0+60x60'}
      - {series: 'sojourn_disk_flush_seconds_bucket{job="sojourn",instance="b",le="+Inf"}', values: '0+60x60'}
    promql_expr_test:
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="SojournDiskSlow",instance="b"}', value: 1}
          - {labels: '{alertname="SojournMemberSlow",instance="c"}', value: 1}
  - name: one member has no read lease for a long time
    interval: 1m
    input_series:
      - {series: 'sojourn_lease_withheld{job="sojourn",instance="a"}', values: '0x20 1x5 0x35'}
      - {series: 'sojourn_lease_withheld{job="sojourn",instance="b"}', values: '0x20 1x40'}
    promql_expr_test:
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: []
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="SojournLeaseWithheld",instance="b"}', value: 1}
  - name: a rolling upgrade stays unfinished for a day
    interval: 1m
    input_series:
      - {series: 'sojourn_build_info{job="sojourn",instance="a",version="1"}', values: '1x30'}
      - {series: 'sojourn_build_info{job="sojourn",instance="b",version="1"}', values: '1x10'}
      - {series: 'sojourn_build_info{job="sojourn",instance="b",version="2"}', values: '_x11 1x19'}
    promql_expr_test:
      - expr: group by (alertname, alertstate) (ALERTS)
        eval_time: 9m
        exp_samples: []
      - expr: group by (alertname, alertstate) (ALERTS)
        eval_time: 29m
        exp_samples: [{labels: '{alertname="SojournReleasesDiffer",alertstate="pending"}', value: 1}]
