package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file measures for how long two instances (processes) of an application both acted as leader.
// It compares their tenures. A tenure is a time in which one instance takes itself for the leader.
//
// Events are noticed late, so the history gives only an Earliest and a Latest time for each.
// Suppose that n2 was elected between 3 s and 4 s, and n1 resigned between 6 s and 7 s. Then both
// surely led from 4 s to 6 s, and both possibly led from 3 s to 7 s. So each overlap is measured
// twice. The sure periods give a lower bound of its length, and the possible periods give an upper
// bound.
//
// election_truncation.go decides whether the test itself ended an overlap, and
// election_double_work.go measures what the old leader did in it.

// leaderPair is two tenures that a verdict lists as a Takeover: either one followed the other, or
// they may have overlapped.
type leaderPair struct {
	tenurePair
	// isChange is set if no leader was elected between the two.
	isChange bool
	// sure has the periods in which both surely acted as leader, and possible the periods in which
	// both may have.
	sure, possible []*overlapPeriod
	// faults are the faults that may have ended the older tenure.
	faults []*recorded.Fault
	// nextWasCutOff is set if the next leader took the lead while it was partitioned, and no fault had
	// hit the old leader.
	nextWasCutOff bool
	// truncation says how the test cut the overlap short, if it did. For example, it may have healed
	// the partition while both instances still led.
	truncation truncation
}

// findLeaderPairs returns the pairs in the order of their takeovers. It sweeps over the history
// twice: over the times in which instances surely acted as leader, and over the times in which they
// may have. end is when the history ends.
func findLeaderPairs(tenures []*instanceTenure, end int64) []*leaderPair {
	all := make([]*leaderPair, 0, len(tenures))
	overlapping := map[tenurePair]*leaderPair{}
	ensurePair := func(p tenurePair) *leaderPair {
		if overlapping[p] == nil {
			overlapping[p] = &leaderPair{tenurePair: p}
			all = append(all, overlapping[p])
		}
		return overlapping[p]
	}
	surelyActive := newActivityIndex(tenures, (*instanceTenure).surelyActed)
	loneActs := newActivityIndex(tenures, (*instanceTenure).loneActs)
	sure, briefOverlaps := surelyActive.findOverlaps(loneActs)
	for _, period := range sure {
		for _, p := range period.pairs {
			ensurePair(p).sure = appendOnce(ensurePair(p).sure, period)
		}
	}
	// An instance may be seen to act at just one moment while another leads, as when it does one
	// job after a pause. That is a sure overlap of length 0. It is recorded only for a pair that
	// has no longer one.
	for _, period := range briefOverlaps {
		if pair := ensurePair(period.pairs[0]); pair.sure == nil {
			pair.sure = []*overlapPeriod{period}
		}
	}
	possible, _ := newActivityIndex(tenures, func(t *instanceTenure) spans { return t.mayHaveActed(end) }).findOverlaps(nil)
	for _, period := range possible {
		for _, p := range period.pairs {
			ensurePair(p).possible = appendOnce(ensurePair(p).possible, period)
		}
	}
	// Each change of leader is a pair too, even without an overlap. A tenure without a recorded
	// election (isUnelected), such as one that consists only of work, is no change of leader.
	var previous *instanceTenure
	for _, t := range tenures {
		if t.isUnelected {
			continue
		}
		switch p := (tenurePair{previous, t}); {
		case previous == nil || previous.instance == t.instance:
		case overlapping[p] != nil:
			overlapping[p].isChange = true
		default:
			all = append(all, &leaderPair{tenurePair: p, isChange: true})
		}
		previous = t
	}
	slices.SortFunc(all, func(a, b *leaderPair) int { return cmp.Or(a.next.rank-b.next.rank, a.old.rank-b.old.rank) })
	return all
}

// appendOnce appends a period, unless it is already the last of the list.
func appendOnce(all []*overlapPeriod, c *overlapPeriod) []*overlapPeriod {
	if len(all) > 0 && all[len(all)-1] == c {
		return all
	}
	return append(all, c)
}

// sureSpan returns the time from the start of the first sure period to the end of the last. There
// must be one.
func (pair *leaderPair) sureSpan() span {
	return span{pair.sure[0].from, pair.sure[len(pair.sure)-1].to}
}

// measureTakeover returns the verdict's entry for a pair: for how long the two leaders overlapped,
// whether the test cut that short, and whether both did work. Work is a recorded job that only the
// leader should do.
//
// end is when the history ends. hasTokens is true if any work in the history has a fencing token, a
// number by which a resource can refuse an old leader.
func (pair *leaderPair) measureTakeover(end int64, hasTokens bool) verdicts.Takeover {
	old, next := pair.old, pair.next
	t := verdicts.Takeover{Old: old.name, New: next.name, AtMS: words.MS(next.began.Latest)}
	if len(pair.faults) == 1 {
		t.Fault = pair.faults[0].Name
		t.FailoverMS = new(words.MS(next.began.Latest - pair.faults[0].From))
	}
	if pair.sure == nil && pair.possible == nil {
		// The two cannot have overlapped. Report how much time lay between them.
		if margin := next.began.Earliest - old.idleFrom(); margin >= 0 {
			t.MarginMS = new(words.MS(margin))
		}
		return t
	}
	// OverlapMS is the lower bound of the overlap's length, and MostOverlapMS is the upper bound.
	t.Overlapped = pair.sure != nil
	t.OverlapMS = lengthUntil(pair.sure, end)
	t.MostOverlapMS = max(t.OverlapMS, lengthUntil(pair.possible, end))
	if t.Overlapped {
		t.Work = pair.countOldWorkBesideNext()
		t.NewWasCutOff = pair.nextWasCutOff
		_, t.AfterPause = pair.pauseAtTakeover()
	}
	if pair.truncation.by != "" {
		t.CutShort = true
		t.CutBy = pair.truncation.by
		t.FaultAgeMS = pair.truncation.faultAgeMS(pair.knownSpan().from)
		// Say how long the fault would have had to last for a clear result. Suppose that an instance
		// does a job every 10 s, and did one at 20 s although it had resigned. Its resignation then
		// shows nothing, and the instance is known to have stopped only once the job at 30 s is
		// overdue. The field mayHaveDisturbed is the time of the last such job that may have
		// disturbed another leader, or 0.
		for _, leader := range []*instanceTenure{old, next} {
			if lastStrayJob := leader.mayHaveDisturbed; lastStrayJob > 0 {
				t.NextJobMS = max(t.NextJobMS, pair.faultLengthUntilOverdue(leader, lastStrayJob))
			}
		}
	}
	// Finally, judge the work. With very many leaders at once, findOverlaps leaves out some pairs to
	// limit its cost. Work that this pair shows is still real, but further work may be hidden in the
	// missing pairs. So if pairs are missing, the entry claims neither that the old leader did no
	// work, nor that tokens fenced all of its work.
	lacksPairs := slices.ContainsFunc(pair.possible, func(c *overlapPeriod) bool { return c.lacksPairs })
	bothWorked := len(old.work) > 0 && len(next.work) > 0
	if bothWorked && (!lacksPairs || t.Work > 0) {
		t.DoubleWork = pair.measureDoubleWork(&t)
	}
	if hasTokens {
		pair.compareTokens(&t)
	}
	if t.Fencing == verdicts.Fenced && lacksPairs {
		t.Fencing = verdicts.MaybeFenced
	}
	return t
}

// lengthUntil returns for how many milliseconds some periods had lasted in all, up to a time. The
// periods of one pair add up, since a pause of either leader interrupts their overlap, but does not
// resolve it.
func lengthUntil(periods []*overlapPeriod, at int64) float64 {
	var length int64
	for _, c := range periods {
		length += max(0, min(at, c.to)-c.from)
	}
	return words.MS(length)
}

// knownSpan is like sureSpan, but falls back on the possible periods. The pair must have a period of
// either kind.
func (pair *leaderPair) knownSpan() span {
	if pair.sure != nil {
		return pair.sureSpan()
	}
	return span{pair.possible[0].from, pair.possible[len(pair.possible)-1].to}
}

// pauseAtTakeover returns the pause that the old leader may have been in when the next leader took
// over.
func (p tenurePair) pauseAtTakeover() (_ span, found bool) {
	return p.old.maybePaused.around(span{p.next.began.Latest, p.next.began.Latest})
}

// findCrowd describes the instances that took part in the sure periods. It returns nil if there are
// only two.
func (pair *leaderPair) findCrowd() *verdicts.Crowd {
	crowd := &verdicts.Crowd{Nodes: []string{pair.old.name, pair.next.name}}
	for _, c := range pair.sure {
		crowd.AtOnce = max(crowd.AtOnce, c.atOnce)
		crowd.Nodes = appendNewNames(crowd.Nodes, c.names...)
	}
	if len(crowd.Nodes) == 2 {
		return nil
	}
	slices.Sort(crowd.Nodes)
	return crowd
}

// worseFirst orders unsafe takeovers first, then the ones that may be unfenced, and then by the
// length of the overlap.
func worseFirst(a, b verdicts.Takeover) int {
	return cmp.Or(xslices.TrueFirst(a.IsUnsafe(), b.IsUnsafe()), xslices.TrueFirst(a.Fencing != verdicts.Fenced, b.Fencing != verdicts.Fenced), verdicts.LongerOverlapFirst(a, b))
}
