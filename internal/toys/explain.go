package toys

import (
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file gives causes to the anomalies of the workload leadership. A proof shows a read that lacks a change, and the
// cause says what became of exactly that change on its way to the node. What happened to later changes of the partition
// does not matter. If the trace does not show the cause, there is none.
//
// Causes rest only on what the nodes have traced, and on who was killed. Real processes have that too, so they are
// explained in the same way as the simulator. Package causetest compares each sentence with what really happened.

// The causes of anomalies. A cause begins with one of these, and details may follow.
const (
	CauseNeverSent  = "never sent"
	CauseSnapshot   = "snapshot older than in-flight change"
	CauseLost       = "lost"
	CauseOutOfOrder = "applied out of order"
	CauseOvertaken  = "overtaken"
	CauseRejected   = "rejected by a fence"
	CauseLag        = "lag only"
	// CauseSuperseded is CauseOutOfOrder, if the late push came from an earlier controller than the one that overtook it.
	CauseSuperseded = CauseOutOfOrder + ", from a deposed controller"
)

// CauseOf returns the cause of an anomaly without its details.
func CauseOf(a *verdicts.Anomaly) string {
	cause, _, _ := strings.Cut(a.Cause, ":")
	return cause
}

// explanation is a cause in parts. The zero value means that the cause is not known.
type explanation struct {
	name, details string
	// since is the time of the last event that the details tell.
	since time.Duration
	// setback is set if the broker had the change, and an outdated push took it away.
	setback *setback
}

func (e explanation) String() string {
	if e.name == "" {
		return ""
	}
	return e.name + ": " + e.details
}

// miss is a read that lacks a committed change of its partition.
type miss struct {
	node         node.ID
	key          string
	returned     int32 // the epoch that the read returned
	began, ended time.Duration
	change       protocol.Change
}

// explainer has the evidence about a run.
type explainer struct {
	system string
	notes  []sim.Entry // what the nodes have traced, in the order of time
	kills  []kill
	truth  []protocol.Change
	// diverges is set if the verdict has a divergence. It then gets no cause of lag, even for a read that was merely
	// stale, because a reader would take that for the cause of the divergence.
	diverges bool
}

func newExplainer(system string, v *verdicts.Verdict, trace []sim.Entry, truth []protocol.Change) *explainer {
	x := &explainer{system: system, kills: killsIn(trace, v.Tested), truth: truth, diverges: v.HasDivergence()}
	for i := range trace {
		if trace[i].Kind == sim.Noted {
			x.notes = append(x.notes, trace[i])
		}
	}
	return x
}

// Explain sets the causes of the anomalies and episodes of a verdict on the workload leadership.
func Explain(system string, v *verdicts.Verdict, trace []sim.Entry, truth []protocol.Change) {
	x := newExplainer(system, v, trace, truth)
	setCauses(v, func(a *verdicts.Anomaly) string { return x.explainAnomaly(a, "").String() })
	for i := range v.Episodes {
		x.explainEpisode(&v.Episodes[i])
	}
	for i := range v.OtherDivergences {
		x.explainEpisode(&v.OtherDivergences[i])
	}
	if v.Incident != nil {
		x.explainEpisode(&v.Incident.Episode)
	}
}

// setCauses sets the cause of each anomaly of a verdict and of its paths.
func setCauses(v *verdicts.Verdict, causeOf func(*verdicts.Anomaly) string) {
	for _, part := range v.Parts() {
		for i := range part.Anomalies {
			part.Anomalies[i].Cause = causeOf(&part.Anomalies[i])
		}
	}
}

// explainAnomaly explains the last read of a proof that has a cause. If atNode is not empty, only its reads count.
func (x *explainer) explainAnomaly(a *verdicts.Anomaly, atNode string) explanation {
	for _, read := range slices.Backward(a.Witness) {
		if read.F != "read" || (atNode != "" && read.Node != atNode) {
			continue
		}
		m, ok := x.missOf(&read, newerInProof(a, &read))
		if !ok {
			continue
		}
		// The proof of a fork may also have a broker that is merely behind. The fork is the fault of the other one.
		if a.Kind == verdicts.KindFork && !x.hadChangeOrLaterOne(m) {
			continue
		}
		if e := x.explainMiss(m); e.name != "" {
			return e
		}
	}
	return explanation{}
}

// newerInProof returns the operation of a proof that shows what a read lacks, or nil. That is the newest state of the
// partition that the same node had returned before, or else the first change after the state that the read returned.
func newerInProof(a *verdicts.Anomaly, read *verdicts.Witness) *verdicts.Witness {
	var ownEarlierRead, next *verdicts.Witness
	for i := range a.Witness {
		w := &a.Witness[i]
		hasEpochs := w.Version != nil && read.Version != nil
		if !hasEpochs || w.Key != read.Key || *w.Version <= *read.Version {
			continue
		}
		if w.F == "read" && w.Node == read.Node && w.Index < read.Index {
			ownEarlierRead = w
		}
		if next == nil || *w.Version < *next.Version {
			next = w
		}
	}
	if ownEarlierRead != nil {
		return ownEarlierRead
	}
	return next
}

// missOf returns a read together with the committed change that a newer operation shows. newer may be nil.
func (x *explainer) missOf(read, newer *verdicts.Witness) (_ miss, ok bool) {
	if newer == nil || read.CallMS == nil || read.ReturnMS == nil {
		return miss{}, false
	}
	i := slices.IndexFunc(x.truth, func(c protocol.Change) bool {
		return int64(c.Epoch) == *newer.Version && c.Partition.String() == read.Key
	})
	if i < 0 {
		return miss{}, false
	}
	return miss{
		node: node.ID(read.Node), key: read.Key, returned: int32(*read.Version), change: x.truth[i],
		began: durationFromMS(*read.CallMS), ended: durationFromMS(*read.ReturnMS),
	}, true
}

// explainMiss returns why a node did not return a change.
func (x *explainer) explainMiss(m miss) explanation {
	switch {
	case x.system == "kraft":
		return x.explainLog(m)
	case strings.HasPrefix(string(m.node), "c"):
		return x.explainController(m)
	}
	return x.explainBroker(m)
}

// lag returns a cause of lag, or none if the verdict has a divergence.
func (x *explainer) lag(details string, since time.Duration) explanation {
	if x.diverges {
		return explanation{}
	}
	return explanation{name: CauseLag, details: details, since: since}
}

// explainLog explains a stale read of kraft. The record may well have reached the node, which applies it only once it
// knows that the record is committed.
func (x *explainer) explainLog(m miss) explanation {
	applied := x.firstNote(func(e *sim.Entry) bool {
		isApplied := e.Trace.What == "applied" || e.Trace.What == "committed"
		return isApplied && e.Node == m.node && e.Trace.Key == m.key && e.Trace.Epoch >= m.change.Epoch
	})
	if applied != nil && applied.At < m.began {
		return explanation{}
	}
	return x.lag(string(m.node)+" had not applied the record yet", m.change.At)
}

// firstNote returns the first entry of the nodes' traces that matches, or nil.
func (x *explainer) firstNote(matches func(*sim.Entry) bool) *sim.Entry {
	for i := range x.notes {
		if matches(&x.notes[i]) {
			return &x.notes[i]
		}
	}
	return nil
}
