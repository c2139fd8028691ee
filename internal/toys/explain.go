package toys

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The causes of anomalies. A cause begins with one of these, and details may follow.
const (
	CauseNeverSent  = "never sent"
	CauseSnapshot   = "snapshot older than in-flight change"
	CauseLost       = "lost"
	CauseOutOfOrder = "applied out of order"
	CauseRejected   = "rejected by a fence"
	CauseIgnored    = "answered NONE but not applied"
	CauseLag        = "lag only"
	// CauseSuperseded is CauseOutOfOrder, if the late push came from an earlier controller than the one that overtook it.
	CauseSuperseded = CauseOutOfOrder + ", from a deposed controller"
)

// CauseOf returns the cause of an anomaly without its details.
func CauseOf(a *verdicts.Anomaly) string {
	cause, _, _ := strings.Cut(a.Cause, ":")
	return cause
}

// Explain sets the causes of a verdict's anomalies. It takes the stale read that proves an
// anomaly, finds the change that the node skipped, or else the newest one that it should have known,
// and follows the way of that change to the node in the trace.
func Explain(system string, v *verdicts.Verdict, trace []sim.Entry, truth []protocol.Change) {
	kills := killsIn(trace, v.Tested)
	setCauses(v, func(a *verdicts.Anomaly) string { return cause(system, a, trace, truth, kills) })
	x := storyExplainer{system: system, trace: trace, truth: truth, kills: kills}
	for i := range v.Episodes {
		x.explain(&v.Episodes[i])
	}
	for i := range v.OtherDivergences {
		x.explain(&v.OtherDivergences[i])
	}
	if v.Incident != nil {
		x.explain(&v.Incident.Episode)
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

// cause explains the last stale read in the witness of an anomaly.
func cause(system string, a *verdicts.Anomaly, trace []sim.Entry, truth []protocol.Change, kills []kill) string {
	for _, w := range slices.Backward(a.Witness) {
		if w.F != "read" || w.CallMS == nil || w.Version == nil {
			continue
		}
		at := durationFromMS(*w.CallMS)
		if late := findLatePush(a, &w, trace); late != nil {
			return late.cause()
		}
		newest := skippedEpoch(a, &w)
		for _, c := range slices.Backward(truth) {
			if c.Partition.String() == w.Key && c.At <= at && int64(c.Epoch) > *w.Version && int64(c.Epoch) <= newest {
				return explainRead(system, node.ID(w.Node), w.Key, c, at, trace, kills)
			}
		}
	}
	return ""
}

// skippedEpoch returns the epoch that a read lacks in the proof of a fork, or math.MaxInt64 for another anomaly. Newer
// epochs may still be on their way, and do not explain why the node got a later change of another partition first.
func skippedEpoch(a *verdicts.Anomaly, read *verdicts.Witness) int64 {
	for _, w := range a.Witness {
		if a.Kind == verdicts.KindFork && w.F != "read" && w.Key == read.Key && w.Version != nil && *w.Version > *read.Version {
			return *w.Version
		}
	}
	return math.MaxInt64
}

// explainRead returns why a node did not know the change missed when it returned an older
// epoch, at the time until.
func explainRead(system string, at node.ID, key string, missed protocol.Change, until time.Duration, trace []sim.Entry, kills []kill) string {
	if system == "kraft" {
		return CauseLag + ": the record had not reached " + string(at) + " yet, which returned an older one"
	}
	if strings.HasPrefix(string(at), "c") {
		if succeeded(at, until, trace) {
			return CauseLag + ": " + string(at) + " answered from memory and did not know its successor"
		}
		return CauseLag + ": " + string(at) + " answered from memory, which did not have the change yet"
	}
	var lost, sent bool
	var sender, newest, writer node.ID
	var queued *sim.Entry // the last push that contains the change
	dropped, refused := "", ""
	pushes := map[uint64]bool{} // those that contain the change
	for i := range trace {
		e := &trace[i]
		if e.At > until {
			break
		}
		t := &e.Trace
		switch {
		case e.Kind == sim.Lost && !e.Answer && e.To == at && e.At >= missed.At && pushOf(e):
			lost = true
		case e.Kind != sim.Noted:
		case t.What == "push-queued" && t.Peer == at && t.Key == key && t.Epoch >= missed.Epoch && t.Why == "UpdateMetadata":
			pushes[t.ID] = true
			sender = e.Node
			queued = e
		case t.What == "push-sent" && pushes[t.ID] && t.Peer == at:
			sent = true
		case t.What == "push-dropped" && pushes[t.ID] && t.Peer == at:
			dropped = t.Why
		case t.What == "elected" && e.At < missed.At:
			newest = e.Node
		case t.What == "store-write" && t.Key == key && t.Epoch == missed.Epoch && t.Leader == missed.Leader:
			writer = e.Node
		case t.What == "push-refused" && e.Node == at && e.At >= missed.At && (t.Key == key || t.Key == "") && strings.HasPrefix(t.Why, "UpdateMetadata"):
			refused = t.Why
		}
	}
	killed := queued != nil && killedSince(queued, until, kills)
	lost = lost || (sent && attemptLost(queued, until, killed, trace))
	switch {
	case !sent && writer != "" && newest != "" && writer != newest:
		return CauseSnapshot + ": " + string(newest) + " had read the state before the write of its predecessor " + string(writer) +
			" was committed, and no controller pushed that change to " + string(at)
	case len(pushes) > 0 && !sent && dropped != "":
		return CauseNeverSent + ": the push to " + string(at) + " was queued and dropped: " + dropped
	case len(pushes) > 0 && !sent && succeeded(sender, until, trace):
		return CauseNeverSent + ": " + string(sender) + " queued the push for " + string(at) + ", and was replaced before it sent it"
	case !sent && killed:
		return CauseNeverSent + ": " + string(sender) + " queued the push for " + string(at) + ", and was killed before it sent it"
	case len(pushes) > 0 && !sent:
		return CauseNeverSent + ": the push waits in the queue of " + string(sender) + " for " + string(at)
	case len(pushes) == 0:
		return CauseNeverSent + ": the change was committed, and no controller pushed it to " + string(at)
	case refused == "UpdateMetadata: "+push.WhyLeaderNotAlive:
		return CauseIgnored
	case refused != "":
		return CauseRejected + ": " + refused
	case lost && killed && dropped == "":
		return CauseLost + ": " + string(sender) + " was killed before its push had reached " + string(at)
	case lost:
		return CauseLost + ": the push from " + string(sender) + " did not reach " + string(at)
	}
	return CauseLag + ": the push from " + string(sender) + " was on its way"
}

// succeeded reports whether another controller than c was the last to be elected before a time.
func succeeded(c node.ID, until time.Duration, trace []sim.Entry) bool {
	last := c
	for i := range trace {
		if e := &trace[i]; e.At <= until && e.Kind == sim.Noted && e.Trace.What == "elected" {
			last = e.Node
		}
	}
	return last != c
}

// latePush is a push that a broker applied after a newer one.
type latePush struct {
	applied *sim.Entry
	newer   *node.Trace
}

// findLatePush returns the push that last set a broker back to the epoch that a read of an anomaly
// returned, or nil. The broker need not have had the newest change before, and the late push may have
// arrived while the read was on its way.
//
// Late pushes may set a broker back in several stages, as from 58 to 37 to 21. If the anomaly shows that
// the broker had 58, that is the newer push, so that the cause names the same epochs as the anomaly.
func findLatePush(a *verdicts.Anomaly, read *verdicts.Witness, trace []sim.Entry) (late *latePush) {
	isInAnomaly := func(t *node.Trace) bool {
		return t != nil && slices.ContainsFunc(a.Witness, func(w verdicts.Witness) bool {
			return w.F == "read" && w.Node == read.Node && w.Key == read.Key && w.Version != nil && *w.Version == int64(t.Epoch)
		})
	}
	var newer *node.Trace
	isAhead := false
	for i := range trace {
		e := &trace[i]
		t := &e.Trace
		at := float64(e.At) / float64(time.Millisecond)
		if at > *cmp.Or(read.ReturnMS, read.CallMS) {
			break
		}
		switch {
		case e.Kind != sim.Noted || t.What != "push-applied" || string(e.Node) != read.Node || t.Key != read.Key || t.Why != "UpdateMetadata":
		case int64(t.Epoch) > *read.Version:
			isAhead = true
			if !isInAnomaly(newer) {
				newer = t
			}
		case int64(t.Epoch) == *read.Version && isAhead:
			isAhead = false
			late = &latePush{e, newer}
		}
	}
	return late
}

func (p *latePush) cause() string {
	late := &p.applied.Trace
	cause := CauseOutOfOrder
	if late.Peer != p.newer.Peer {
		cause = CauseSuperseded
	}
	return fmt.Sprintf("%s: %s applied epoch %d from %s after epoch %d, because the push arrived late", cause, p.applied.Node, late.Epoch, late.Peer, p.newer.Epoch)
}

// ExplainTopics sets the causes of the anomalies of a verdict on topics: why a node did not
// know that a topic was deleted.
func ExplainTopics(system string, v *verdicts.Verdict, trace []sim.Entry) {
	setCauses(v, func(a *verdicts.Anomaly) string { return topicCause(system, a, trace) })
}

func topicCause(system string, a *verdicts.Anomaly, trace []sim.Entry) string {
	i := len(a.Witness) - 1
	for i >= 0 && (a.Witness[i].F != "read" || a.Witness[i].CallMS == nil) {
		i--
	}
	if i < 0 {
		return ""
	}
	w := &a.Witness[i]
	deleted, told := false, CauseNeverSent+": no controller told "+w.Node+" that the topic was deleted, and what it is told later only adds partitions"
	for _, e := range trace {
		if float64(e.At)/float64(time.Millisecond) > *w.CallMS {
			break
		}
		p, err := protocol.ParsePartition(e.Trace.Key)
		if e.Kind != sim.Noted || err != nil || p.Topic != w.Key || e.Trace.Leader != protocol.Deleted {
			continue
		}
		deleted = deleted || e.Trace.What == "store-delete"
		switch {
		case string(e.Trace.Peer) != w.Node:
		case e.Trace.What == "push-queued":
			told = CauseLag + ": the push from " + string(e.Node) + " was on its way"
		case e.Trace.What == "push-dropped":
			told = CauseNeverSent + ": the push to " + w.Node + " was queued and dropped: " + e.Trace.Why
		}
	}
	if system == "kraft" || !deleted {
		return CauseLag
	}
	return told
}

func pushOf(e *sim.Entry) bool {
	k, ok := e.Message.(interface{ Kind() string })
	return ok && k.Kind() == "UpdateMetadata"
}

// CauseDeposed is the cause that ExplainData finds: the broker that answered no longer led.
const CauseDeposed = "answered by a deposed leader"

// ExplainData sets the causes of the anomalies of a verdict on data. It checks whether the
// broker that answered a read still led the partition.
func ExplainData(v *verdicts.Verdict, truth []protocol.Change) {
	setCauses(v, func(a *verdicts.Anomaly) string { return dataCause(a, truth) })
}

func dataCause(a *verdicts.Anomaly, truth []protocol.Change) string {
	for _, w := range slices.Backward(a.Witness) {
		if w.F != "read" || w.CallMS == nil {
			continue
		}
		at := durationFromMS(*w.CallMS)
		for _, c := range slices.Backward(truth) {
			if c.Partition.String() != w.Key || c.At > at {
				continue
			}
			if leader := fmt.Sprintf("b%d", c.Leader); leader != w.Node {
				return fmt.Sprintf("%s: %s still served %s, %d ms after epoch %d was committed, in which it does not lead", CauseDeposed, w.Node, w.Key,
					(at - c.At).Milliseconds(), c.Epoch)
			}
			break
		}
	}
	return ""
}
