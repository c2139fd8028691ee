package leaders

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// This file measures the overlap of two tenures in an application's election. Events are noticed
// late, so each overlap is measured twice. The times in which both instances surely acted as leader
// give a lower bound, and the times in which both may have acted give an upper bound.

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
	// nextWasCutOff becomes Takeover.NewWasCutOff.
	nextWasCutOff bool
	cutoff        cutoff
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
	sure, briefOverlaps := newActivityIndex(tenures, (*instanceTenure).surelyActed).findOverlaps(newActivityIndex(tenures, (*instanceTenure).loneActs))
	for _, c := range sure {
		for _, p := range c.pairs {
			ensurePair(p).sure = appendOnce(ensurePair(p).sure, c)
		}
	}
	for _, c := range briefOverlaps {
		if m := ensurePair(c.pairs[0]); m.sure == nil {
			m.sure = []*overlapPeriod{c}
		}
	}
	possible, _ := newActivityIndex(tenures, func(t *instanceTenure) spans { return t.mayHaveActed(end) }).findOverlaps(nil)
	for _, c := range possible {
		for _, p := range c.pairs {
			ensurePair(p).possible = appendOnce(ensurePair(p).possible, c)
		}
	}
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
	if pair.cutoff.by != "" {
		t.CutShort = true
		t.CutBy = pair.cutoff.by
		t.FaultAgeMS = pair.cutoff.faultAgeMS(pair.knownSpan().from)
		for _, stray := range []*instanceTenure{old, next} {
			if stray.mayHaveDisturbed > 0 {
				t.NextJobMS = max(t.NextJobMS, pair.faultLengthUntilOverdue(stray, stray.mayHaveDisturbed))
			}
		}
	}
	// If maxRivals kept some tenures from being compared, this pair can still show double work. But
	// it cannot show that there was none, or that tokens fenced all of it.
	lacksPairs := slices.ContainsFunc(pair.possible, func(c *overlapPeriod) bool { return c.lacksPairs })
	if len(old.work) > 0 && len(next.work) > 0 && (!lacksPairs || t.Work > 0) {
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

// findCutoff says whether the test ended the overlap before either leader was seen to stop: see
// cut_short.go. recordEnd is when the history ends.
func (pair *leaderPair) findCutoff(faults electionFaults, recordEnd int64) cutoff {
	if pair.sure == nil && pair.possible == nil {
		return cutoff{}
	}
	seenToEnd := min(pair.old.seenToStopAt(), pair.next.seenToStopAt())
	isOpenEnded := len(pair.possible) > 0 && pair.possible[len(pair.possible)-1].to == histories.OpenTime && (pair.sure != nil || seenToEnd > recordEnd)
	switch {
	case pair.sure != nil:
	case isOpenEnded:
		return cutoff{by: CutByEnd, at: recordEnd}
	case lengthUntil(pair.possible, recordEnd) <= maxUnseenOverlapMS:
		// A clean handover leaves room for a brief overlap too, and may well coincide with a heal.
		return cutoff{}
	}
	overlap := pair.knownSpan()
	end := overlapEnd{stoppedBy: min(seenToEnd, recordEnd), interruptedAt: histories.OpenTime, recordEnd: recordEnd}
	end.sustaining = faults.findSustaining(pair, span{overlap.from, end.stoppedBy})
	if pair.sure != nil {
		// The event of a heal may come a little after its first effects.
		lastedUntil := max(overlap.from, min(pair.old.lastedUntil(), pair.next.lastedUntil()))
		end.stoppedBy = min(recordEnd, max(seenToEnd, lastedUntil+recorded.Reaction))
		unseen := span{overlap.to, seenToEnd}
		end.interruptedAt = min(pair.old.firstStopIn(unseen), pair.next.firstStopIn(unseen))
	}
	if isOpenEnded {
		end.stoppedBy = histories.OpenTime
	}
	return end.findCutoff()
}

// faultLengthUntilOverdue returns for how many milliseconds the fault of the cutoff would have had to
// last, so that the next job of t after lastJob would have been overdue. It returns 0 if that is not
// known.
func (pair *leaderPair) faultLengthUntilOverdue(t *instanceTenure, lastJob int64) float64 {
	overdue := t.overdueAt(lastJob)
	if overdue == histories.OpenTime || pair.cutoff.fault == nil {
		return 0
	}
	return *pair.cutoff.faultAgeMS(overdue)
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
	last := pair.old.awakePartOf(pair.old.work[len(pair.old.work)-1].window())
	d := &DoubleWork{Seen: t.Overlapped && (t.Work > 0 || last.from > pair.next.work[0].at.Latest)}
	if d.Seen {
		d.LengthMS = lengthUntil(pair.sure, last.from)
	}
	if last.to > pair.next.began.Earliest {
		d.MostMS = max(d.LengthMS, lengthUntil(pair.possible, last.to))
	}
	// An old leader that works once a minute proves nothing by being idle for ten seconds.
	idle := pair.old.awakeTimeIn(span{last.to, pair.cutoff.at})
	if t.CutShort && int64(idle) < pair.old.quietTime {
		d.CutShort = true
		d.NextJobMS = pair.faultLengthUntilOverdue(pair.old, last.to)
	}
	if pair.hasLowerSuccessor() { // the later instance may in truth be the one that was replaced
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
