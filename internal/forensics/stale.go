package forensics

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// failedISRChanges is a series of lines in which one leader fails to change the ISR of one partition.
type failedISRChanges struct {
	first, last *kafkalogs.Fact
	times       int
	// end is the broker's next line that shows it with a newer state.
	end *kafkalogs.Fact
}

// concern returns the concern for a series without an end. A leader keeps trying for as long as its state is outdated, so
// only the time up to its last attempt counts.
func (l *failedISRChanges) concern() Concern {
	lasted, isTimed := timeBetween(l.first, l.last)
	if !isTimed {
		return ""
	}
	return concernOfLag(lasted)
}

// maxISRShrinkDelay is how long a leader that has lost contact may take to miss its followers: one and a half times the default
// of replica.lag.time.max.ms.
const maxISRShrinkDelay = 45 * time.Second

// staleLeaders reports the leaders that acted on a state that had been replaced. The refusal
// is a safeguard, so this is no divergence. The broker is behind unless it got a newer state.
func (a *analysis) staleLeaders(facts []kafkalogs.Fact) {
	type key struct {
		replica
		witness int32
	}
	var loops []*failedISRChanges
	open := map[key]*failedISRChanges{}
	newest := map[replica]*kafkalogs.Fact{} // the last state that a broker took
	for i := range facts {
		switch f := &facts[i]; f.Kind {
		case kafkalogs.Stale:
			k := key{replica{f.To[0], f.Partition}, f.Node}
			l := open[k]
			if l == nil || l.first.State.LeaderEpoch != f.State.LeaderEpoch || l.first.State.PartitionEpoch != f.State.PartitionEpoch {
				if l != nil {
					l.end = f
				}
				l = &failedISRChanges{first: f}
				loops = append(loops, l)
				open[k] = l
			}
			l.last = f
			l.times++
		case kafkalogs.Role, kafkalogs.Received, kafkalogs.Accepted:
			k := key{replica{f.Node, f.Partition}, f.Node}
			if l := open[k]; l != nil {
				l.end = f
			}
			delete(open, k)
			newest[k.replica] = f
		}
	}
	for _, l := range loops {
		// Another node's lines have no order with the broker's, so epochs must show the end.
		broker := l.first.To[0]
		own := l.first.To[0] == l.first.Node
		if f := newest[replica{broker, l.first.Partition}]; l.end == nil && !own && f != nil && hasNewerEpoch(f.State, l.first.State) {
			l.end = f
		}
		kind := Fenced
		var concern Concern
		lines := []*kafkalogs.Fact{l.first}
		summary := fmt.Sprintf("%s acted as leader of %s on a state that had been replaced", nodeName(broker), l.first.Partition)
		text := ", and could not change the ISR: " + l.first.Why
		if l.times > 1 {
			text += fmt.Sprintf("; it tried %d times", l.times) + durationClause(l.first, l.last)
			lines = append(lines, l.last)
		}
		switch {
		case l.end != nil:
			text += "; then it got a newer state"
			lines = append(lines, l.end)
		case own && a.timelines[broker].followsAfter(l.last):
			text += "; then it became a follower"
		case own || l.times > 1: // a controller also refuses a single request that was merely slow
			kind = Behind
			concern = l.concern()
			text += "; no line shows that it got a newer state"
			a.compared(Behind)
		}
		why := a.timelines[broker].stillUnregistered()
		if own {
			from, _ := timeOf(l.first)
			to, _ := timeOf(l.last)
			why = a.timelines[broker].causeOf(from.Add(-maxISRShrinkDelay), to)
		}
		found := newFinding(kind, l.first.Partition, summary, append(lines, why...)...).withDetails("%s%s", text, why)
		found.Concern = concern
		a.findings = append(a.findings, found)
		a.unmatched = "a leader acted on a state that had been replaced, and these lines do not show who led meanwhile"
	}
}

// hasNewerEpoch reports whether a state has a higher epoch of a kind that the old one has.
func hasNewerEpoch(s, old kafkalogs.State) bool {
	return (old.LeaderEpoch != kafkalogs.Unknown && s.LeaderEpoch > old.LeaderEpoch) ||
		(old.PartitionEpoch != kafkalogs.Unknown && s.PartitionEpoch > old.PartitionEpoch)
}

// durationClause describes the time between two lines of one node.
func durationClause(first, last *kafkalogs.Fact) string {
	d, timed := timeBetween(first, last)
	if !timed {
		return ""
	}
	return " in " + d.String()
}
