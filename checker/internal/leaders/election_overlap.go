package leaders

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// This file measures for how long two instances (processes) of an application both acted as leader. A
// tenure is a time in which one instance takes itself for the leader, and work is a recorded job that
// only the leader should do. Double work is work of the old leader after the next one has begun.
//
// Events are noticed late, so each has an Earliest and a Latest time, and each overlap is measured
// twice. The times in which both instances surely acted as leader give a lower bound, and the times in
// which both may have acted give an upper bound. Likewise, a tenure surely lasted up to lastedUntil, and
// was seen to be over from seenToStopAt. A time that never comes is histories.OpenTime.

// leaderPair is two tenures that a verdict lists as a Takeover: either one followed the other, or
// they may have overlapped.
type leaderPair struct {
	tenurePair
	// isChange is set if no leader was elected between the two.
	isChange bool
	// sure has the periods in which both surely acted as leader, and possible the periods in which
	// both may have.
	sure, possible []*overlapPeriod
	// faults are the faults that may have ended the older tenure, and earlierFaults the faults that
	// may have ended the tenure before it.
	faults, earlierFaults []*recorded.Fault
	// nextWasCutOff is set if the next leader took the lead while it was partitioned, and no fault had
	// hit the old leader.
	nextWasCutOff bool
	// truncation says how the test cut the overlap short, if it did.
	truncation truncation
}

// findLeaderPairs returns the pairs in the order of their takeovers. It sweeps over the history
// twice: over the times in which instances surely acted as leader, and over the times in which they
// may have. end is when the history ends.
func findLeaderPairs(tenures []*instanceTenure, end int64) []*leaderPair {
	all := map[tenurePair]*leaderPair{}
	ensurePair := func(p tenurePair) *leaderPair {
		if all[p] == nil {
			all[p] = &leaderPair{tenurePair: p}
		}
		return all[p]
	}
	surelyActive := newActivityIndex(tenures, (*instanceTenure).surelyActed)
	loneActs := newActivityIndex(tenures, (*instanceTenure).loneActs)
	sure, briefOverlaps := surelyActive.findOverlaps(loneActs)
	for _, period := range sure {
		for _, p := range period.pairs {
			ensurePair(p).sure = appendOnce(ensurePair(p).sure, period)
		}
	}
	// A single act beside another leader, such as one job after a pause, is an overlap of length 0. It
	// matters only for a pair that has no longer one.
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
	// Each change of leader is a pair too, even without an overlap.
	var previous *instanceTenure
	for _, t := range tenures {
		if t.isUnelected {
			continue
		}
		if previous != nil && previous.instance != t.instance {
			ensurePair(tenurePair{previous, t}).isChange = true
		}
		previous = t
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *leaderPair) int { return cmp.Or(a.next.rank-b.next.rank, a.old.rank-b.old.rank) })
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

// measureTakeover returns the verdict's entry for a pair. end is when the history ends, and hasTokens
// is set if any work in the history has a token.
func (pair *leaderPair) measureTakeover(end int64, hasTokens bool) Takeover {
	old, next := pair.old, pair.next
	t := Takeover{Old: old.name, New: next.name, AtMS: words.MS(next.began.Latest)}
	if len(pair.faults) == 1 {
		t.Fault = pair.faults[0].Name
		t.FailoverMS = new(words.MS(next.began.Latest - pair.faults[0].From))
	}
	if pair.sure == nil && pair.possible == nil {
		if margin := next.began.Earliest - old.idleFrom(); margin >= 0 {
			t.MarginMS = new(words.MS(margin))
		}
		return t
	}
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
		// An instance that worked without the role is seen to stop only when its next job is overdue.
		for _, leader := range []*instanceTenure{old, next} {
			if lastStrayJob := leader.mayHaveDisturbed; lastStrayJob > 0 {
				t.NextJobMS = max(t.NextJobMS, pair.faultLengthUntilOverdue(leader, lastStrayJob))
			}
		}
	}
	// With very many leaders at once, the sweep leaves out some pairs. This pair can then still show
	// double work. But it cannot show that there was none, or that fencing tokens made it harmless.
	lacksPairs := slices.ContainsFunc(pair.possible, func(c *overlapPeriod) bool { return c.lacksPairs })
	bothWorked := len(old.work) > 0 && len(next.work) > 0
	if bothWorked && (!lacksPairs || t.Work > 0) {
		t.DoubleWork = pair.measureDoubleWork(&t)
	}
	if hasTokens {
		pair.compareTokens(&t)
	}
	if t.Fencing == Fenced && lacksPairs {
		t.Fencing = MaybeFenced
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

// findTruncation says whether the test cut the overlap short, by a heal, a kill, a pause or the end of
// the history, before either leader was seen to stop. recordEnd is when the history ends.
func (pair *leaderPair) findTruncation(faults electionFaults, recordEnd int64) truncation {
	if pair.sure == nil && pair.possible == nil {
		return truncation{}
	}
	seenToEnd := min(pair.old.seenToStopAt(), pair.next.seenToStopAt())
	// A possible period may owe its open end to other instances. That does not count against two
	// instances that never surely overlapped, and of which one was seen to stop.
	hasEndlessPeriod := len(pair.possible) > 0 && pair.possible[len(pair.possible)-1].to == histories.OpenTime
	isOpenEnded := hasEndlessPeriod && (pair.sure != nil || seenToEnd > recordEnd)
	switch {
	case pair.sure != nil: // a sure overlap always needs the full rule below
	case isOpenEnded:
		return truncation{by: CutByEnd, at: recordEnd}
	case lengthUntil(pair.possible, recordEnd) <= maxUnseenOverlapMS:
		// A clean handover leaves room for a brief overlap too, and may well coincide with a heal.
		return truncation{}
	}
	overlap := pair.knownSpan()
	end := overlapEnd{stoppedBy: min(seenToEnd, recordEnd), interruptedAt: histories.OpenTime, recordEnd: recordEnd}
	end.sustaining = faults.findSustaining(pair, span{overlap.from, end.stoppedBy})
	if pair.sure != nil {
		// A heal may be recorded up to recorded.Reaction after its first effects. So a leader that
		// stopped just before the event does not count as having stopped by itself.
		lastedUntil := max(overlap.from, min(pair.old.lastedUntil(), pair.next.lastedUntil()))
		end.stoppedBy = min(recordEnd, max(seenToEnd, lastedUntil+recorded.Reaction))
		// A kill or a pause ended the overlap if it came after the sure part, and before a leader was
		// seen to stop.
		unseen := span{overlap.to, seenToEnd}
		end.interruptedAt = min(pair.old.firstStopIn(unseen), pair.next.firstStopIn(unseen))
	}
	if isOpenEnded {
		end.stoppedBy = histories.OpenTime
	}
	return end.findTruncation()
}

// faultLengthUntilOverdue returns for how many milliseconds the truncation's fault would have had to
// last, so that the next job of t after lastJob would have been overdue. It returns 0 if that is not
// known.
func (pair *leaderPair) faultLengthUntilOverdue(t *instanceTenure, lastJob int64) float64 {
	overdue := t.overdueAt(lastJob)
	if overdue == histories.OpenTime || pair.truncation.fault == nil {
		return 0
	}
	return *pair.truncation.faultAgeMS(overdue)
}

// pauseAtTakeover returns the pause that the old leader may have been in when the next leader took
// over.
func (p tenurePair) pauseAtTakeover() (_ span, found bool) {
	return p.old.maybePaused.around(span{p.next.began.Latest, p.next.began.Latest})
}

// countOldWorkBesideNext counts the pieces of work that the old leader surely did during the tenure
// of the next.
func (p tenurePair) countOldWorkBesideNext() (count int) {
	for _, s := range p.oldWorkBesideNext() {
		if p.isSurelyBesideNext(s) {
			count++
		}
	}
	return count
}

func (p tenurePair) reversed() tenurePair { return tenurePair{p.next, p.old} }

// oldWorkBesideNext returns the work that the old leader may have done during the tenure of the next
// leader.
func (p tenurePair) oldWorkBesideNext() []instanceEvent {
	return p.old.workDuring(span{p.next.began.Earliest, p.next.idleFrom()})
}

// isSurelyBesideNext reports whether a piece of the old leader's work surely came during the next
// leader's tenure.
func (p tenurePair) isSurelyBesideNext(work instanceEvent) bool {
	return p.old.awakePartOf(work.window()).from > p.next.began.Latest && work.at.Latest < p.next.lastedUntil()
}

// measureDoubleWork measures the overlap of two tenures that have both worked, up to the last work of
// the old one.
func (pair *leaderPair) measureDoubleWork(t *Takeover) *DoubleWork {
	if pair.next.isUnelected { // the later instance was never elected, so its own work is the double work
		return &DoubleWork{Seen: t.Overlapped, LengthMS: t.OverlapMS, MostMS: t.MostOverlapMS, CutShort: t.CutShort}
	}
	lastJob := pair.old.awakePartOf(pair.old.work[len(pair.old.work)-1].window())
	workedAfterNextsFirstJob := lastJob.from > pair.next.work[0].at.Latest
	d := &DoubleWork{Seen: t.Overlapped && (t.Work > 0 || workedAfterNextsFirstJob)}
	if d.Seen {
		d.LengthMS = lengthUntil(pair.sure, lastJob.from)
	}
	if lastJob.to > pair.next.began.Earliest {
		d.MostMS = max(d.LengthMS, lengthUntil(pair.possible, lastJob.to))
	}
	// If the test cut the overlap short, the double work is over only if the old leader had been idle
	// for its quietTime. A leader that works once a minute proves nothing by being idle for ten seconds.
	idle := pair.old.awakeTimeIn(span{lastJob.to, pair.truncation.at})
	if t.CutShort && int64(idle) < pair.old.quietTime {
		d.CutShort = true
		d.NextJobMS = pair.faultLengthUntilOverdue(pair.old, lastJob.to)
	}
	// If the next leader has only lower fencing tokens, it may in truth be the one that was replaced. Its
	// work then counts too, and the whole overlap may be double work.
	if pair.hasLowerSuccessor() {
		d.Seen = d.Seen || (t.Overlapped && pair.reversed().countOldWorkBesideNext() > 0)
		d.MostMS = t.MostOverlapMS
		d.CutShort = t.CutShort
	}
	return d
}

// findCrowd describes the instances that took part in the sure periods. It returns nil if there are
// only two.
func (pair *leaderPair) findCrowd() *Crowd {
	crowd := &Crowd{Nodes: []string{pair.old.name, pair.next.name}}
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

// IsUnsafe reports whether two leaders surely acted at once, and no token excuses that.
func (t Takeover) IsUnsafe() bool { return t.Overlapped && (t.Fencing == "" || t.Fencing == Unfenced) }

// worseFirst orders unsafe takeovers first, then the ones that may be unfenced, and then by the
// length of the overlap.
func worseFirst(a, b Takeover) int {
	return cmp.Or(recorded.TrueFirst(a.IsUnsafe(), b.IsUnsafe()), recorded.TrueFirst(a.Fencing != Fenced, b.Fencing != Fenced), longerFirst(a, b))
}

func longerFirst(a, b Takeover) int {
	return cmp.Or(
		cmp.Compare(b.OverlapMS, a.OverlapMS), recorded.TrueFirst(a.Overlapped, b.Overlapped),
		recorded.TrueFirst(a.IsDoubleWork(), b.IsDoubleWork()), cmp.Compare(b.MostOverlapMS, a.MostOverlapMS),
	)
}
