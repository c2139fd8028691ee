package watch

import (
	"fmt"
	"io"

	"github.com/stalemate-io/stalemate/internal/text/prometheus"
)

// WriteMetrics writes the state in Prometheus's text format.
func (s *State) WriteMetrics(to io.Writer, cluster string) error {
	w := prometheus.NewWriter(to, "stalemate_kafka_", "cluster", cluster)
	w.Begin("broker_up", "gauge", "Whether the broker answered the last request (1) or not (0).")
	var answering []*Broker // nothing else is known about the others
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if b.Silence == "" {
			answering = append(answering, b)
		}
		w.Put(prometheus.OneIf(b.Silence == ""), "broker", fmt.Sprint(b.ID))
	}
	each := func(name, help string, value func(b *Broker) float64) {
		w.Begin(name, "gauge", help)
		for _, b := range answering {
			w.Put(value(b), "broker", fmt.Sprint(b.ID))
		}
	}
	each("broker_behind_seconds", "How long the broker has named outdated leaders without interruption; 0 if its last answer was up to date.", func(b *Broker) float64 { return b.Wrong.Seconds() })
	each("broker_lag_seconds", "Minimum age of the broker's last answer; 0 if it was up to date.", func(b *Broker) float64 { return b.Lag.Seconds() })
	each("broker_lag_records", "Number of records of the metadata log that the broker had not applied yet (KRaft only).", func(b *Broker) float64 { return float64(b.LagRecords) })
	w.Begin("broker_partitions", "gauge", "Number of partitions on which the broker is wrong, by state; for the states ghost and missing, number of topics.")
	for _, b := range answering {
		for _, k := range []Kind{Behind, WentBack, DeposedServes, GhostTopic, MissingTopic} {
			w.Put(float64(b.Partitions[k]), "broker", fmt.Sprint(b.ID), "state", k.String())
		}
	}
	two := 0
	for _, f := range s.Findings {
		if f.Kind == TwoLeaders {
			two = f.Count
		}
	}
	w.Begin("partitions_two_leaders", "gauge", "Number of partitions for which brokers name two leaders in the same leader epoch.").Put(float64(two))
	w.Begin("topics_visible", "gauge", "Number of topics that the brokers list; 0 if there are none, or if the user may not describe topics.").Put(float64(s.Topics))
	w.Begin("findings_total", "counter", "Number of partitions and topics found to be wrong since the watch started, by kind.")
	for k, n := range s.Found {
		w.Put(float64(n), "kind", Kind(k).String())
	}
	return w.Flush()
}
