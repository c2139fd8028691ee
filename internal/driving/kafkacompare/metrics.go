package kafkacompare

import (
	"io"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/prometheus"
)

// WriteMetrics writes the present state in Prometheus's text format. It writes nothing before the first pass has ended.
func (w *Watch) WriteMetrics(to io.Writer) error {
	w.mu.Lock()
	s := w.last
	w.mu.Unlock()
	if s == nil {
		return nil
	}
	out := prometheus.NewWriter(to, "stalemate_kafka_", "cluster", w.options.ClusterID)
	counts := map[kafkameta.Field]float64{}
	for item, isConfirmed := range s.openItems {
		counts[item.Field] += prometheus.OneIf(isConfirmed)
	}
	out.Begin("metadata_differences", "gauge", "Number of items on which the copies of the metadata have differed for long enough to raise an alarm, by field.")
	for _, field := range kafkameta.AllFields() {
		out.Put(counts[field], "field", string(field))
	}
	out.Begin("metadata_comparison_complete", "gauge", "Whether everything that was asked for could be read (1) or not (0).")
	out.Put(prometheus.OneIf(s.describeGaps() == nil && len(s.unreadBrokers) == 0 && len(s.copies) > 1))
	out.Begin("metadata_last_comparison_timestamp_seconds", "gauge", "Unix time at which all metadata was last compared.")
	out.Put(float64(s.finishedAt.UnixMilli()) / 1000)
	out.Begin("cluster_hazard", "gauge", "Whether a controller has been missing, a controller or broker has existed twice, or the store has gone back, for long enough to raise an alarm (1) or not (0), by kind.")
	for _, kind := range clusterHazardKinds {
		out.Put(prometheus.OneIf(s.hasHazard(kind)), "kind", string(kind))
	}
	out.Begin("stuck", "gauge", "Number of partitions, topics or nodes that are stuck, by kind.")
	stuck := s.stuck.countByKind()
	for _, kind := range stuckKinds {
		out.Put(float64(stuck[kind]), "kind", string(kind))
	}
	out.Begin("migration_hazard", "gauge", "Whether ZooKeeper is in a state that breaks a migration to KRaft or its rollback (1) or not (0), by kind.")
	for _, kind := range migrationHazardKinds {
		out.Put(prometheus.OneIf(s.hasHazard(kind)), "kind", string(kind))
	}
	out.Begin("migration_phase", "gauge", "1 for the present phase between ZooKeeper and KRaft, and 0 for the others.")
	for _, phase := range phases {
		out.Put(prometheus.OneIf(s.phase == phase), "phase", string(phase))
	}
	return out.Flush()
}
