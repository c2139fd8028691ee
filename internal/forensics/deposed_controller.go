package forensics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// reignEnd is a line with which a controller of KRaft gave up the lead while it was running. One that was killed logs no
// such line, and its last line before the restart stands in for it.
type reignEnd struct {
	*kafkalogs.Fact
	epoch int32
	// restart is the line that shows the restart, or nil.
	restart *kafkalogs.Fact
}

// lastActivityBefore returns the last line in which a controller was running before the line that ends its term, or nil.
func lastActivityBefore(end *kafkalogs.Fact) *kafkalogs.Fact {
	if end.Detail == nil || end.Detail.LastActivity == nil {
		return nil
	}
	last := end.Detail.LastActivity
	return &kafkalogs.Fact{File: end.File, Line: last.Number, Text: last.Text, Time: last.Time, Node: end.Node}
}

// quorumLines has what the nodes of one cluster logged about the elections of KRaft's controller.
type quorumLines struct {
	// elections has the first line of each winner, by rising epoch.
	elections []*kafkalogs.Fact
	ends      []reignEnd
	// heard has the first line of each node about each epoch, and leading the election of each node that has not ended.
	heard   map[nodeAndEpoch]*kafkalogs.Fact
	leading map[int32]*kafkalogs.Fact
}

type nodeAndEpoch struct{ node, epoch int32 }

func quorumLinesOf(facts []kafkalogs.Fact) *quorumLines {
	q := &quorumLines{heard: map[nodeAndEpoch]*kafkalogs.Fact{}, leading: map[int32]*kafkalogs.Fact{}}
	var lines []*kafkalogs.Fact
	for i := range facts {
		f := &facts[i]
		if isOfQuorum := f.OfQuorum || f.Kind == kafkalogs.Following || f.Kind == kafkalogs.Resigned || f.Kind == logfact.FormerLeader; isOfQuorum && f.Time != "" && f.Node != kafkalogs.Unknown {
			lines = append(lines, f)
		}
	}
	slices.SortStableFunc(lines, func(a, b *kafkalogs.Fact) int { return strings.Compare(a.Time, b.Time) })
	hasEnded := map[nodeAndEpoch]bool{}
	for _, f := range lines {
		if at := (nodeAndEpoch{f.Node, f.ControllerEpoch}); q.heard[at] == nil || (f.Kind == kafkalogs.Elected && q.heard[at].Kind != f.Kind) {
			q.heard[at] = f
		}
		if f.Kind == kafkalogs.Elected {
			q.elections = append(q.elections, f)
			q.leading[f.Node] = f
			continue
		}
		delete(q.leading, f.Node)
		led := nodeAndEpoch{f.Node, f.PreviousEpoch}
		if led.epoch < 0 || hasEnded[led] {
			continue
		}
		hasEnded[led] = true
		if f.Kind != logfact.FormerLeader {
			q.ends = append(q.ends, reignEnd{Fact: f, epoch: led.epoch})
		} else if last := lastActivityBefore(f); last != nil && last.Time != "" {
			q.ends = append(q.ends, reignEnd{Fact: last, epoch: led.epoch, restart: f})
		}
	}
	slices.SortStableFunc(q.elections, func(a, b *kafkalogs.Fact) int { return cmp.Compare(a.ControllerEpoch, b.ControllerEpoch) })
	return q
}

// successorOf returns the first election after an epoch, or nil.
func (q *quorumLines) successorOf(epoch int32) *kafkalogs.Fact {
	if n := sort.Search(len(q.elections), func(i int) bool { return q.elections[i].ControllerEpoch > epoch }); n < len(q.elections) {
		return q.elections[n]
	}
	return nil
}

// minTimeZoneStep is the least difference between two time zones.
const minTimeZoneStep = 15 * time.Minute

// overlapWithSuccessor returns for how long a controller led after the election of its successor. The election of the old controller, which
// both have logged, shows how their clocks differ. But the successor may have heard of it late. So its clock counts as ahead
// only by whole time zones, and only if the overlap would otherwise be impossible.
func (q *quorumLines) overlapWithSuccessor(end reignEnd, successor *kafkalogs.Fact) time.Duration {
	overlap, _ := timeBetween(successor, end.Fact)
	own := q.heard[nodeAndEpoch{end.Node, end.epoch}]
	theirs := q.heard[nodeAndEpoch{successor.Node, end.epoch}]
	if own == nil || theirs == nil {
		if rest := overlap - overlap.Round(minTimeZoneStep); rest.Abs() < assumedClockSkew {
			return min(rest, 0) // the clocks may explain it
		}
		return overlap
	}
	ahead, _ := timeBetween(theirs, own)
	if zones := ahead.Round(minTimeZoneStep); ahead < 0 && overlap < -assumedClockSkew && (ahead-zones).Abs() < assumedClockSkew {
		return overlap - zones
	}
	return overlap - max(ahead, 0)
}

// deposedControllers reports the controllers of KRaft that stayed active after another had been elected.
func (a *analysis) deposedControllers(facts []kafkalogs.Fact) {
	q := quorumLinesOf(facts)
	for _, end := range q.ends {
		successor := q.successorOf(end.epoch)
		if successor == nil || successor.Node == end.Node {
			continue
		}
		overlap := q.overlapWithSuccessor(end, successor)
		if (loggedTerm{Overlap: overlap, HasOverlap: true}).Ending() == endedDeposed {
			a.findings = append(a.findings, describeDeposedController(end, successor, overlap).withDetails("%s", q.likelyCause(end, successor)))
		}
	}
	for _, node := range slices.Sorted(maps.Keys(q.leading)) {
		began := q.leading[node]
		successor := q.successorOf(began.ControllerEpoch)
		if successor == nil || a.heldUntil(began) != endOfTime {
			continue
		}
		last := reignEnd{Fact: &kafkalogs.Fact{Node: node, Time: a.timelines[node].lastTime}, epoch: began.ControllerEpoch}
		overlap := q.overlapWithSuccessor(last, successor)
		text := fmt.Sprintf("no line shows that controller %d gave up the lead, although its lines go on for %v after controller %d took over",
			node, roundedDuration(overlap), successor.Node)
		switch {
		case overlap >= MaxLag:
			f := newFinding(Behind, "", text, began, successor)
			f.Concern = SuspectedLastingLag
			f.node = fmt.Sprint("controller ", node)
			a.findings = append(a.findings, f)
		case overlap > assumedClockSkew:
			a.reserve("%s; its later lines tell", text)
		}
	}
}

// likelyCause returns a sentence, with a period before it, on why a controller may have stayed active. It may be empty.
func (q *quorumLines) likelyCause(end reignEnd, successor *kafkalogs.Fact) string {
	detail := cmp.Or(end.restart, end.Fact).Detail
	if detail == nil || !detail.ResignsWithoutMajority {
		return ". Before Kafka 3.7, a controller does not resign when it loses its majority (KAFKA-15489)"
	}
	last := lastActivityBefore(end.Fact)
	wasSilent := end.restart == nil && (last == nil || q.overlapWithSuccessor(reignEnd{Fact: last, epoch: end.epoch}, successor) <= 0)
	if wasSilent {
		return ". Its version resigns when it loses its majority, and it logged nothing in that time, so it may have been paused"
	}
	return ""
}

func describeDeposedController(end reignEnd, successor *kafkalogs.Fact, overlap time.Duration) Finding {
	old := fmt.Sprint("controller ", end.Node)
	next := fmt.Sprint("controller ", successor.Node)
	summary := fmt.Sprintf("%s was a deposed leader of the metadata log: it stayed active for about %v after %s took over", old, roundedDuration(overlap), next)
	f := newFinding(Deposed, "", summary, successor, end.Fact).withDetails(
		". It led in epoch %d, and its successor in epoch %d. It could commit nothing, but brokers that reached only it kept old metadata",
		end.epoch, successor.ControllerEpoch)
	if end.restart != nil {
		f = f.withDetails(". It may have led for longer: it logged no end of its term before it stopped")
		f.Lines = append(f.Lines, quote(end.restart))
	}
	f.DeposedLeader = &DeposedLeader{Broker: end.Node, Successor: new(successor.Node), OverlapMS: new(float64(overlap.Milliseconds()))}
	f.node = old
	f.successor = next
	return f
}
