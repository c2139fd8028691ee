package leaders

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// meeting is a pair of tenures that a verdict lists, with the contests in which they met.
type meeting struct {
	tenurePair
	// isChange is set if no leader was elected between the two.
	isChange bool
	// In the sure contests both surely acted as leader, and in the possible ones both may have. election_sweep.go
	// defines a contest.
	sure, possible []*contest
	// faults may have ended the older tenure, and earlierFaults the one before it.
	faults, earlierFaults []*recorded.Fault
	// nextWasCutOff is as NewWasCutOff in Takeover.
	nextWasCutOff bool
	cutoff        cutoff
}

// meetingsOf sweeps twice: over the times in which instances surely acted as leader, and over those in which they may
// have. It returns the meetings in the order of their takeovers.
func meetingsOf(tenures []*instanceTenure, end int64) []*meeting {
	all := map[tenurePair]*meeting{}
	meet := func(p tenurePair) *meeting {
		if all[p] == nil {
			all[p] = &meeting{tenurePair: p}
		}
		return all[p]
	}
	sure, moments := newActivity(tenures, (*instanceTenure).surelyActed).sweep(newActivity(tenures, (*instanceTenure).loneActs))
	for _, c := range sure {
		for _, p := range c.pairs {
			meet(p).sure = appendOnce(meet(p).sure, c)
		}
	}
	for _, c := range moments {
		if m := meet(c.pairs[0]); m.sure == nil {
			m.sure = []*contest{c}
		}
	}
	possible, _ := newActivity(tenures, func(t *instanceTenure) spans { return t.mayHaveActed(end) }).sweep(nil)
	for _, c := range possible {
		for _, p := range c.pairs {
			meet(p).possible = appendOnce(meet(p).possible, c)
		}
	}
	var previous *instanceTenure
	for _, t := range tenures {
		if t.isUnelected {
			continue
		}
		if previous != nil && previous.instance != t.instance {
			meet(tenurePair{previous, t}).isChange = true
		}
		previous = t
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *meeting) int { return cmp.Or(a.next.rank-b.next.rank, a.old.rank-b.old.rank) })
}

func appendOnce(all []*contest, c *contest) []*contest {
	if len(all) > 0 && all[len(all)-1] == c {
		return all
	}
	return append(all, c)
}

// sureSpan is for a meeting with contests that are sure. It returns the time from the first to the last.
func (m *meeting) sureSpan() span { return span{m.sure[0].from, m.sure[len(m.sure)-1].to} }

// takeover measures a meeting in a history that ends at some time.
func (m *meeting) takeover(end int64, hasTokens bool) Takeover {
	old, next := m.old, m.next
	t := Takeover{Old: old.name, New: next.name, AtMS: words.MS(next.began.Latest)}
	if len(m.faults) == 1 {
		t.Fault = m.faults[0].Name
		t.FailoverMS = new(words.MS(next.began.Latest - m.faults[0].From))
	}
	if m.sure == nil && m.possible == nil {
		if margin := next.began.Earliest - old.idleFrom(); margin >= 0 {
			t.MarginMS = new(words.MS(margin))
		}
		return t
	}
	t.Overlapped = m.sure != nil
	t.OverlapMS = lengthUntil(m.sure, end)
	t.MostOverlapMS = max(t.OverlapMS, lengthUntil(m.possible, end))
	if t.Overlapped {
		t.Work = m.countOldWorkBesideNext()
		t.NewWasCutOff = m.nextWasCutOff
		_, t.AfterPause = m.pauseAtTakeover()
	}
	if m.cutoff.by != "" {
		t.CutShort = true
		t.CutBy = m.cutoff.by
		t.FaultAgeMS = m.cutoff.faultAgeMS(m.knownSpan().from)
		for _, stray := range []*instanceTenure{old, next} {
			if stray.mayHaveDisturbed > 0 {
				t.NextJobMS = max(t.NextJobMS, m.faultLengthUntilOverdue(stray, stray.mayHaveDisturbed))
			}
		}
	}
	// If some tenures were not compared, this pair can still show double work. But it cannot show that there was none,
	// or that tokens fenced all of it.
	lacksPairs := slices.ContainsFunc(m.possible, func(c *contest) bool { return c.lacksPairs })
	if len(old.work) > 0 && len(next.work) > 0 && (!lacksPairs || t.Work > 0) {
		t.DoubleWork = m.doubleWork(&t)
	}
	if hasTokens {
		m.compareTokens(&t)
	}
	if t.Fencing == Fenced && lacksPairs {
		t.Fencing = MaybeFenced
	}
	return t
}

// lengthUntil returns the milliseconds that some contests had lasted at a time. Those of one meeting add up, since a
// pause of either leader settles nothing.
func lengthUntil(contests []*contest, at int64) float64 {
	var length int64
	for _, c := range contests {
		length += max(0, min(at, c.to)-c.from)
	}
	return words.MS(length)
}

// knownSpan returns the time of the sure contests, or else of the possible ones. The meeting must have some.
func (m *meeting) knownSpan() span {
	if m.sure != nil {
		return m.sureSpan()
	}
	return span{m.possible[0].from, m.possible[len(m.possible)-1].to}
}

// findCutoff says whether the test ended the overlap, in a history that ends at some time.
func (m *meeting) findCutoff(faults electionFaults, recordEnd int64) cutoff {
	if m.sure == nil && m.possible == nil {
		return cutoff{}
	}
	seenToEnd := min(m.old.seenToStopAt(), m.next.seenToStopAt())
	isOpenEnded := len(m.possible) > 0 && m.possible[len(m.possible)-1].to == histories.OpenTime && (m.sure != nil || seenToEnd > recordEnd)
	switch {
	case m.sure != nil:
	case isOpenEnded:
		return cutoff{by: CutByEnd, at: recordEnd}
	case lengthUntil(m.possible, recordEnd) <= blurMS:
		// A clean handover leaves room for a brief overlap too, and may well coincide with a heal.
		return cutoff{}
	}
	overlap := m.knownSpan()
	end := overlapEnd{stoppedBy: min(seenToEnd, recordEnd), interruptedAt: histories.OpenTime, recordEnd: recordEnd}
	end.sustaining = faults.sustaining(m, span{overlap.from, end.stoppedBy})
	if m.sure != nil {
		// The event of a heal may come a little after its first effects.
		lastedUntil := max(overlap.from, min(m.old.lastedUntil(), m.next.lastedUntil()))
		end.stoppedBy = min(recordEnd, max(seenToEnd, lastedUntil+recorded.Reaction))
		unseen := span{overlap.to, seenToEnd}
		end.interruptedAt = min(m.old.firstStopIn(unseen), m.next.firstStopIn(unseen))
	}
	if isOpenEnded {
		end.stoppedBy = histories.OpenTime
	}
	return end.findCutoff()
}

// faultLengthUntilOverdue returns for how many milliseconds the fault of the cutoff would have had to last for a job to
// be overdue. It returns 0 if that is not known.
func (m *meeting) faultLengthUntilOverdue(t *instanceTenure, lastJob int64) float64 {
	overdue := t.overdueAt(lastJob)
	if overdue == histories.OpenTime || m.cutoff.fault == nil {
		return 0
	}
	return *m.cutoff.faultAgeMS(overdue)
}

// pauseAtTakeover returns the pause in which the old leader was when the next took over.
func (p tenurePair) pauseAtTakeover() (_ span, found bool) {
	return p.old.maybePaused.around(span{p.next.began.Latest, p.next.began.Latest})
}

// countOldWorkBesideNext counts the pieces of work that the old leader surely did during the tenure of the next.
func (p tenurePair) countOldWorkBesideNext() (count int) {
	for _, s := range p.oldWorkBesideNext() {
		if p.isSurelyBesideNext(s) {
			count++
		}
	}
	return count
}

func (p tenurePair) reversed() tenurePair { return tenurePair{p.next, p.old} }

// oldWorkBesideNext returns what the old leader may have done during the tenure of the next.
func (p tenurePair) oldWorkBesideNext() []sign {
	return p.old.workAround(span{p.next.began.Earliest, p.next.idleFrom()})
}

func (p tenurePair) isSurelyBesideNext(work sign) bool {
	return p.old.awakePartOf(work.window()).from > p.next.began.Latest && work.at.Latest < p.next.lastedUntil()
}

// doubleWork measures the overlap of two tenures that have both worked, up to the last work of the old one.
func (m *meeting) doubleWork(t *Takeover) *DoubleWork {
	if m.next.isUnelected { // then its own work is what should not have been done
		return &DoubleWork{Seen: t.Overlapped, LengthMS: t.OverlapMS, MostMS: t.MostOverlapMS, CutShort: t.CutShort}
	}
	last := m.old.awakePartOf(m.old.work[len(m.old.work)-1].window())
	d := &DoubleWork{Seen: t.Overlapped && (t.Work > 0 || last.from > m.next.work[0].at.Latest)}
	if d.Seen {
		d.LengthMS = lengthUntil(m.sure, last.from)
	}
	if last.to > m.next.began.Earliest {
		d.MostMS = max(d.LengthMS, lengthUntil(m.possible, last.to))
	}
	// An old leader with a job for each minute proves nothing by resting for ten seconds.
	rested := m.old.awakeTimeIn(span{last.to, m.cutoff.at})
	if t.CutShort && int64(rested) < m.old.quietTime {
		d.CutShort = true
		d.NextJobMS = m.faultLengthUntilOverdue(m.old, last.to)
	}
	if m.hasLowerSuccessor() { // then it may be the later one that was replaced
		d.Seen = d.Seen || (t.Overlapped && m.reversed().countOldWorkBesideNext() > 0)
		d.MostMS = t.MostOverlapMS
		d.CutShort = t.CutShort
	}
	return d
}

// crowd returns the instances of the contests that are sure, or nil if there are only two.
func (m *meeting) crowd() *Crowd {
	crowd := &Crowd{Nodes: []string{m.old.name, m.next.name}}
	for _, c := range m.sure {
		crowd.AtOnce = max(crowd.AtOnce, c.atOnce)
		crowd.Nodes = withNames(crowd.Nodes, c.names...)
	}
	if len(crowd.Nodes) == 2 {
		return nil
	}
	slices.Sort(crowd.Nodes)
	return crowd
}

// IsUnsafe reports whether two leaders surely acted at once, and no token excuses that.
func (t Takeover) IsUnsafe() bool { return t.Overlapped && (t.Fencing == "" || t.Fencing == Unfenced) }

func worseFirst(a, b Takeover) int {
	return cmp.Or(recorded.TrueFirst(a.IsUnsafe(), b.IsUnsafe()), recorded.TrueFirst(a.Fencing != Fenced, b.Fencing != Fenced), longerFirst(a, b))
}

func longerFirst(a, b Takeover) int {
	return cmp.Or(
		cmp.Compare(b.OverlapMS, a.OverlapMS), recorded.TrueFirst(a.Overlapped, b.Overlapped),
		recorded.TrueFirst(a.IsDoubleWork(), b.IsDoubleWork()), cmp.Compare(b.MostOverlapMS, a.MostOverlapMS),
	)
}
