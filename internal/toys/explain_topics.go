package toys

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ExplainTopics sets the causes of the anomalies of a verdict on topics: why a broker of push did not
// know that a topic was deleted.
func ExplainTopics(system string, v *verdicts.Verdict, trace []sim.Entry) {
	x := newExplainer(system, v, trace, nil)
	setCauses(v, func(a *verdicts.Anomaly) string {
		for _, w := range slices.Backward(a.Witness) {
			if w.F == "read" && w.CallMS != nil {
				return x.explainDeletion(&w).String()
			}
		}
		return ""
	})
}

// explainDeletion follows the deletion of the topic that a read asked for.
func (x *explainer) explainDeletion(read *verdicts.Witness) explanation {
	broker, began := node.ID(read.Node), durationFromMS(*read.CallMS)
	isDeletion := func(e *sim.Entry) bool {
		if e.Trace.Leader != protocol.Deleted || e.At >= began {
			return false
		}
		p, err := protocol.ParsePartition(e.Trace.Key)
		return err == nil && p.Topic == read.Key
	}
	deleted := x.firstNote(func(e *sim.Entry) bool { return e.Trace.What == push.TraceStoreDelete && isDeletion(e) })
	applied := x.firstNote(func(e *sim.Entry) bool { return isAppliedBy(e, broker) && isDeletion(e) })
	if deleted == nil || applied != nil {
		return explanation{}
	}
	if queued := x.firstNote(func(e *sim.Entry) bool { return isQueuedFor(e, broker) && isDeletion(e) }); queued != nil {
		return x.explainJourney(x.follow(queued), began)
	}
	details := "no controller told " + read.Node + " that the topic was deleted, and what it is told later only adds partitions"
	return explanation{name: CauseNeverSent, details: details, since: deleted.At}
}
