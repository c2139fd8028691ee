# Alerts for "stalemate watch kafka --listen :9404". Add this file to rule_files of Prometheus.
#
# The watch has already waited for --page-after, and has grouped its findings by their cause. So each cause is one alert.
#
# A watch that was restarted knows nothing of earlier alarms, and may be unable to find a broker that was cut off. So an alert
# keeps firing until a watch has seen it end, or has had a complete verdict without it. The rules forget a cluster one day after
# its last watch. They drop labels such as instance and pod, which change in a restart. If you route by other labels, add them
# to each "by".
groups:
  - name: stalemate-kafka
    rules:
      - alert: KafkaDefect
        expr: |
          max by (cluster, key, kind, nodes) (stalemate_kafka_alarm{event="alarm"} == 1)
          or (
            max by (cluster, key, kind, nodes) (ALERTS{alertname="KafkaDefect", alertstate="firing"})
            unless on (cluster, key) stalemate_kafka_alarm
            unless on (cluster) stalemate_kafka_seen_everything == 1
            and on (cluster) last_over_time(stalemate_kafka_last_round_timestamp_seconds[1d])
          )
        labels: {severity: page}
        annotations: &description
          summary: >-
            {{ range printf "topk(1, last_over_time(stalemate_kafka_alarm_description_timestamp_seconds{cluster=%q, key=%q}[1d]))" $labels.cluster $labels.key | query -}}
            {{ .Labels.summary }}{{ end }}
          description: >-
            {{ range printf "topk(1, last_over_time(stalemate_kafka_alarm_description_timestamp_seconds{cluster=%q, key=%q}[1d]))" $labels.cluster $labels.key | query -}}
            {{ with .Labels.explanation }}{{ . }} {{ end }}{{ end }}The log of the watch has the evidence.
          remedy: >-
            {{ range printf "topk(1, last_over_time(stalemate_kafka_alarm_description_timestamp_seconds{cluster=%q, key=%q}[1d]))" $labels.cluster $labels.key | query -}}
            {{ .Labels.remedy }}{{ end }}

      # A broker that is down for longer than --page-after is enough for this, so it pages nobody.
      - alert: KafkaUndecided
        expr: |
          max by (cluster, key) (stalemate_kafka_alarm{event="unknown", cluster!=""} == 1)
          or (
            max by (cluster, key) (ALERTS{alertname="KafkaUndecided", alertstate="firing"})
            unless on (cluster, key) stalemate_kafka_alarm
            unless on (cluster) stalemate_kafka_seen_everything == 1
            and on (cluster) last_over_time(stalemate_kafka_last_round_timestamp_seconds[1d])
          )
        labels: {severity: ticket}
        annotations: *description

      # Such a watch does not know the id of its cluster yet.
      - alert: KafkaNeverReached
        expr: max by (job, instance) (max_over_time(stalemate_kafka_alarm{event="unknown", cluster=""}[5m]))
        labels: {severity: ticket}
        annotations:
          summary: no broker has answered since the watch at {{ $labels.instance }} started
          description: It keeps trying, and its log has the error. Check the brokers, the network and --addr.

      - alert: KafkaWatchDown
        expr: |
          time() - max by (cluster) (last_over_time(stalemate_kafka_last_round_timestamp_seconds[1d])) > 300
          or absent_over_time(stalemate_kafka_last_round_timestamp_seconds[1d]) unless on () stalemate_kafka_verdict
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: stalemate no longer watches Kafka
          description: Prometheus receives no new results for this cluster. Check whether "stalemate watch kafka" runs.
