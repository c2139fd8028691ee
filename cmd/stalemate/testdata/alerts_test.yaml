# promtool test rules: two clusters are watched, and nothing is ever wrong with b. A step of a series is a minute.
rule_files: [../../../examples/watch/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a deposed leader gives one page, which outlasts a restart of the watch
    interval: 1m
    input_series:
      - &roundsOfB {series: 'stalemate_kafka_last_round_timestamp_seconds{cluster="b",instance="b"}', values: 0+60x60}
      - &verdictOfB {series: 'stalemate_kafka_verdict{cluster="b",instance="b",answer="holds"}', values: 1x60}
      - &seenOfB {series: 'stalemate_kafka_seen_everything{cluster="b",instance="b"}', values: 1x60}
      # The first watch raises the alarm in minute 2, learns its remedy in minute 4, and dies in minute 6.
      - {series: 'stalemate_kafka_last_round_timestamp_seconds{cluster="a",instance="old"}', values: 0+60x5 stale}
      - {series: 'stalemate_kafka_seen_everything{cluster="a",instance="old"}', values: 1x5 stale}
      - {series: 'stalemate_kafka_alarm{cluster="a",instance="old",event="alarm",key="broker-3",kind="metadata",nodes="broker 3"}', values: _ _ 1x3 stale}
      - series: 'stalemate_kafka_alarm_description_timestamp_seconds{cluster="a",instance="old",key="broker-3",summary="wrong or outdated metadata on broker 3",remedy="Wait."}'
        values: _ _ 120 180 stale
      - series: 'stalemate_kafka_alarm_description_timestamp_seconds{cluster="a",instance="old",key="broker-3",summary="wrong or outdated metadata on broker 3",explanation="It is deposed.",remedy="No safe remedy is known."}'
        values: _x4 240 300 stale
      # The second starts in minute 9, and cannot find the broker until that is repaired in minute 30.
      - {series: 'stalemate_kafka_last_round_timestamp_seconds{cluster="a",instance="new"}', values: _x9 540+60x51}
      - {series: 'stalemate_kafka_seen_everything{cluster="a",instance="new"}', values: _x9 0x20 1x30}
      - {series: 'stalemate_kafka_alarm{cluster="a",instance="new",event="unknown",key="state"}', values: _x10 1x19 0x30}
      - series: 'stalemate_kafka_alarm_description_timestamp_seconds{cluster="a",instance="new",key="state",summary="broker 3 has no known address"}'
        values: _x10 600+60x19 stale
    alert_rule_test:
      - {alertname: KafkaDefect, eval_time: 1m}
      - alertname: KafkaDefect
        eval_time: 5m
        exp_alerts: &page
          - exp_labels: {severity: page, cluster: a, key: broker-3, kind: metadata, nodes: broker 3}
            exp_annotations:
              summary: wrong or outdated metadata on broker 3
              description: It is deposed. The log of the watch has the evidence.
              remedy: No safe remedy is known.
      - {alertname: KafkaDefect, eval_time: 7m, exp_alerts: *page}
      - {alertname: KafkaDefect, eval_time: 29m, exp_alerts: *page}
      - alertname: KafkaUndecided
        eval_time: 29m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster: a, key: state}
            exp_annotations: {summary: broker 3 has no known address, description: The log of the watch has the evidence., remedy: ""}
    promql_expr_test:
      # This is for how many minutes each alert has fired. So there was no gap, and no other alert.
      - expr: &firingMinutes sum by (alertname, cluster, key) (count_over_time(ALERTS{alertstate="firing"}[2h]))
        eval_time: 60m
        exp_samples:
          - {labels: '{alertname="KafkaDefect", cluster="a", key="broker-3"}', value: 28}
          - {labels: '{alertname="KafkaUndecided", cluster="a", key="state"}', value: 20}

  - name: a result that stays undecided alerts across a restart, and an alarm ends although it does
    interval: 1m
    input_series:
      - *roundsOfB
      - *verdictOfB
      - *seenOfB
      - {series: 'stalemate_kafka_last_round_timestamp_seconds{cluster="a"}', values: 0+60x9 stale _ 720+60x48}
      - {series: 'stalemate_kafka_seen_everything{cluster="a"}', values: 0x9 stale _ 0x48}
      - {series: 'stalemate_kafka_alarm{cluster="a",event="unknown",key="state"}', values: _ 1x8 stale _ _ 1x47}
      - {series: 'stalemate_kafka_alarm{cluster="a",event="alarm",key="acl-broker-2",kind="acl",nodes="broker 2"}', values: _x20 1x4 0x35}
    promql_expr_test:
      - expr: *firingMinutes
        eval_time: 60m
        exp_samples:
          - {labels: '{alertname="KafkaDefect", cluster="a", key="acl-broker-2"}', value: 5}
          - {labels: '{alertname="KafkaUndecided", cluster="a", key="state"}', value: 60}

  - name: one of two watches dies
    interval: 1m
    input_series:
      - *roundsOfB
      - *verdictOfB
      - {series: 'stalemate_kafka_last_round_timestamp_seconds{cluster="a"}', values: 0 60 120 stale}
    promql_expr_test:
      - expr: &firing count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples: [{labels: '{alertname="KafkaWatchDown", cluster="a"}', value: 1}]

  - name: a watch starts during an outage
    interval: 1m
    input_series:
      - {series: 'stalemate_kafka_verdict{instance="a",answer="undecided"}', values: 1x19 stale}
      - {series: 'stalemate_kafka_alarm{instance="a",event="unknown",key="state"}', values: _ 1x18 stale}
      - {series: 'stalemate_kafka_last_round_timestamp_seconds{cluster="a",instance="a"}', values: _x20 1200+60x40}
    promql_expr_test:
      - {expr: *firing, eval_time: 19m, exp_samples: [{labels: '{alertname="KafkaNeverReached"}', value: 1}]}
      - {expr: *firing, eval_time: 30m}

  - name: no watch has ever run
    interval: 1m
    input_series: [{series: other, values: 1x20}]
    promql_expr_test:
      - {expr: *firing, eval_time: 15m, exp_samples: [{labels: '{alertname="KafkaWatchDown"}', value: 1}]}
