package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file is the first step of MeasureElection. It divides the events by their key, since each lock or shard has its
// own leader. An election without keys is one such part.

// A contest is the events about one lock or one lead, in the order of time.
type contest struct {
	key    string
	events []instanceEvent
}

var eventKinds = map[histories.RoleReportKind]instanceEventKind{
	histories.ElectionReport:    electionEvent,
	histories.ClaimReport:       claimEvent,
	histories.ResignationReport: resignationEvent,
}

// collectContests returns the contests in the order of their first events. reports are those of h.
func collectContests(h *histories.History, reports []histories.RoleReport, hasResignations bool) (contests []*contest) {
	// Despite its name, h.Faults has all events that are not operations.
	byPosition := make([]instanceEvent, len(h.Faults))
	eventAt := func(position int32) *instanceEvent {
		i, _ := slices.BinarySearchFunc(h.Faults, int(position), func(e histories.Event, index int) int { return cmp.Compare(e.Index, index) })
		byPosition[i].source = &h.Faults[i]
		return &byPosition[i]
	}
	for _, r := range reports {
		e := eventAt(r.At.Position)
		grant := e.source.Grant()
		// A second "leads" without a resignation in between begins a new term only if it has an
		// epoch, or if the recorder never notes resignations. Otherwise it merely repeats the first.
		isNewTerm := r.Kind == histories.ElectionReport && (!hasResignations || r.Epoch != histories.Version{})
		*e = instanceEvent{
			source: e.source, node: r.Node, kind: eventKinds[r.Kind], at: r.At, isDated: r.Dated, isNewTerm: isNewTerm, isExit: r.Exited,
			token: grant.Token, term: grant.Term, earliestGrant: r.At.Earliest - grant.Waited,
		}
	}
	for _, w := range h.Work() {
		e := eventAt(w.At.Position)
		*e = instanceEvent{source: e.source, node: w.Node, kind: workEvent, at: w.At, token: w.Token}
	}
	byKey := map[histories.Value]*contest{}
	for i, e := range byPosition {
		source := &h.Faults[i]
		if source.F == lexicon.FoundDown {
			at := histories.Moment{Earliest: source.Time, Latest: source.Time, Position: int32(source.Index)}
			e = instanceEvent{source: source, node: source.Node, kind: downEvent, at: at}
		}
		if e.source == nil {
			continue
		}
		e.recordedAt = source.Time
		e.noticed = e.at.Latest
		e.at.Latest += int64(h.ClockError)
		c := byKey[source.Key]
		if c == nil {
			c = &contest{key: keyName(source.Key)}
			byKey[source.Key] = c
			contests = append(contests, c)
		}
		c.events = append(c.events, e)
	}
	for _, c := range contests {
		if !slices.IsSortedFunc(c.events, recordedFirst) {
			slices.SortStableFunc(c.events, recordedFirst)
		}
	}
	return contests
}

// recordedFirst orders events by their timestamps in the history, and not by the bounds in at.
func recordedFirst(a, b instanceEvent) int {
	return cmp.Or(cmp.Compare(a.recordedAt, b.recordedAt), cmp.Compare(a.at.Position, b.at.Position))
}

func keyName(key histories.Value) string {
	if name, isName := key.Name(); isName || key.IsNil() {
		return name
	}
	return key.Display()
}

// clockOf returns how exact the times of an election are.
func clockOf(h *histories.History) electionClock {
	hasFraction := slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return e.Time%coarseTick != 0 })
	return electionClock{maxError: int64(h.ClockError), isCoarse: !hasFraction}
}
