package run

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// compareMetadata compares all metadata of a Kafka cluster, and keeps the result in run.json. It does nothing for other
// systems. healed is when the last fault had ended.
func (r *activeRun) compareMetadata(ctx context.Context, healed time.Time) error {
	cluster, isKafka := r.cluster.Running.(kafkameta.Cluster)
	if !isKafka {
		return nil
	}
	// A short --settle saves time, and must not make a slow cluster look divergent.
	maxDelay := max(r.Settle, r.Site.System.Describe().Usual.Settle)
	began := time.Now()
	nextMessage := began.Add(time.Second)
	settled := cluster.CompareMetadata(ctx, kafkameta.SettledOptions{
		Run: load.KeysName(r.run), MaxDelay: maxDelay, HealedFor: began.Sub(healed),
		Waiting: func(what string) {
			if time.Now().After(nextMessage) {
				r.watch.printProgress("comparing all metadata (%v): %s", time.Since(began).Round(time.Second), what)
				nextMessage = time.Now().Add(2 * stillWaitingInterval)
			}
		},
	})
	if settled == nil { // the run was interrupted
		return nil
	}
	info := r.run.Info
	info.Metadata = settled
	return r.run.SetInfo(info)
}
