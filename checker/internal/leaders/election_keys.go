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
	events []*instanceEvent
}

var eventKinds = map[histories.RoleReportKind]instanceEventKind{
	histories.ElectionReport:    electionEvent,
	histories.ClaimReport:       claimEvent,
	histories.ResignationReport: resignationEvent,
}

// collectContests returns the contests in the order of their first events. reports are those of h.
func collectContests(h *histories.History, reports []histories.RoleReport, hasResignations bool) (contests []*contest) {
	// Despite its name, h.Faults has all events that are not operations. The reports and the work are in their order.
	counts := map[histories.Value]int{}
	for i := range h.Faults {
		counts[h.Faults[i].Key]++
	}
	work := h.Work()
	all := make([]instanceEvent, len(h.Faults))
	byKey := map[histories.Value]*contest{}
	for i := range h.Faults {
		source := &h.Faults[i]
		position := int32(source.Index)
		e := &all[i]
		switch {
		case len(reports) > 0 && reports[0].At.Position == position:
			*e = eventOfReport(&reports[0], histories.GrantOf(source), hasResignations)
			reports = reports[1:]
		case len(work) > 0 && work[0].At.Position == position:
			*e = instanceEvent{node: work[0].Node, kind: workEvent, at: work[0].At, token: work[0].Token}
			work = work[1:]
		case source.F == lexicon.FoundDown:
			*e = instanceEvent{node: source.Node, kind: downEvent, at: histories.Moment{Earliest: source.Time, Latest: source.Time, Position: position}}
		default:
			continue
		}
		e.source = source
		e.recordedAt = source.Time
		e.noticed = e.at.Latest
		e.at.Latest += int64(h.ClockError)
		c := byKey[source.Key]
		if c == nil {
			c = &contest{key: keyName(source.Key), events: make([]*instanceEvent, 0, counts[source.Key])}
			byKey[source.Key] = c
			contests = append(contests, c)
		}
		c.events = append(c.events, e)
	}
	for _, c := range contests {
		sortEvents(c.events)
	}
	return contests
}

func eventOfReport(r *histories.RoleReport, grant histories.Grant, hasResignations bool) instanceEvent {
	// A second "leads" without a resignation in between begins a new term only if it has an
	// epoch, or if the recorder never notes resignations. Otherwise it merely repeats the first.
	isNewTerm := r.Kind == histories.ElectionReport && (!hasResignations || r.Epoch != histories.Version{})
	return instanceEvent{
		node: r.Node, kind: eventKinds[r.Kind], at: r.At, isDated: r.Dated, isNewTerm: isNewTerm, isExit: r.Exited,
		token: grant.Token, term: grant.Term, earliestGrant: r.At.Earliest - grant.Waited,
	}
}

// sortEvents orders events by their timestamps in the history, and not by the bounds in at.
func sortEvents(events []*instanceEvent) {
	recordedFirst := func(a, b *instanceEvent) int {
		return cmp.Or(cmp.Compare(a.recordedAt, b.recordedAt), cmp.Compare(a.at.Position, b.at.Position))
	}
	if !slices.IsSortedFunc(events, recordedFirst) {
		slices.SortStableFunc(events, recordedFirst)
	}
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
