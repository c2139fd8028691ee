package watchcmd

import (
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/internal/text/prometheus"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file writes the status of a watch of Kafka as metrics. The rules of examples/watch/alerts.yaml need only these.

const metricsPrefix = "stalemate_kafka_"

// alarmLabels identify an alarm in the metrics.
type alarmLabels struct {
	event            notify.Event
	key, kind, nodes string
}

var unknownLabels = alarmLabels{event: notify.Unknown, key: unknownKey}

func (a *alarm) labels() alarmLabels {
	return alarmLabels{event: notify.Alarm, key: a.key, kind: a.subject[0].Kind, nodes: strings.Join(nodesOf(a.subject), ", ")}
}

func (s *status) writeMetrics(to io.Writer) error {
	out := prometheus.NewWriter(to, metricsPrefix, "cluster", s.cluster)
	out.Begin("verdict", "gauge", "1 for the present answer of the watch, and 0 for the others.")
	for _, answer := range []verdicts.Answer{verdicts.Holds, verdicts.Violated, verdicts.Undecided} {
		out.Put(prometheus.OneIf(s.answer == answer), "answer", string(answer))
	}
	out.Begin("seen_everything", "gauge", "Whether this process has had a complete verdict (1), so that it knows of every defect from before its start, or not yet (0).")
	out.Put(prometheus.OneIf(s.hasSeenEverything))

	out.Begin("alarm", "gauge", "1 for each open alarm and for a state that is unknown for too long, and 0 once this process has seen it end.")
	putAlarm := func(value float64, l alarmLabels) {
		out.Put(value, "event", string(l.event), "key", l.key, "kind", l.kind, "nodes", l.nodes)
	}
	for _, a := range s.alarms {
		putAlarm(1, a.labels())
	}
	if s.isUnknown {
		putAlarm(1, unknownLabels)
	}
	for _, labels := range s.resolved {
		putAlarm(0, labels)
	}

	// These labels may change while an alarm is open. In the metric above, that would end its alert and begin another.
	now := float64(s.at.UnixMilli()) / 1000
	out.Begin("alarm_description_timestamp_seconds", "gauge", "Unix time at which an open alarm last had this summary, explanation and remedy.")
	for _, a := range s.alarms {
		out.Put(now, "key", a.key, "summary", a.summary(), "explanation", a.cause.Explanation, "remedy", a.cause.Remedy)
	}
	if s.isUnknown {
		explanation, remedy := s.adviceForUnknown()
		out.Put(now, "key", unknownKey, "summary", s.summarizeUnknown(), "explanation", explanation, "remedy", remedy)
	}
	if s.cluster != "" {
		out.Begin("last_round_timestamp_seconds", "gauge", "Unix time at which the brokers were last asked.").Put(now)
	}
	return out.Flush()
}

func (s *status) summarizeUnknown() string {
	const maxObstacles = 3
	if len(s.obstacles) == 0 {
		return notSeenToAgree
	}
	return strings.Join(s.obstacles[:min(len(s.obstacles), maxObstacles)], "; ")
}
