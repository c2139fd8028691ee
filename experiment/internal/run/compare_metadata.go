package run

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/experiment/internal/load"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/nemesis"
)

// faultRequiringAgreement returns the name of the first fault that makes a difference in the metadata a failure, or "".
// These are the faults that do what an operator does, whose bugs often show only in the metadata. The others are
// older than the comparison, and runs with only these older faults keep their exit code.
func faultRequiringAgreement(faults []nemesis.Fault) string {
	for _, f := range faults {
		if f.Family() == nemesis.Topics || f.Family() == nemesis.Members || f.Action() == nemesis.Terminate { // a rolling restart has that action too
			return f.Name()
		}
	}
	return ""
}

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
	settled.RequiredBy = faultRequiringAgreement(r.PossibleFaults())
	info := r.run.Info
	info.Metadata = settled
	return r.run.SetInfo(info)
}
