package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has the entry point of the check of an application's leader election. MeasureElection
// finds the tenures of each instance, which are the times in which it took itself for the leader. It
// then compares them, to find the times with two leaders (overlaps) and the times with none
// (vacancies). An instance is a process of the application, and work is a job that only the leader
// should do. Times are in nanoseconds. Events are noticed late, so most results have a sure and a
// possible version.

// Overlap is a time in which instances surely acted as leader at once. If it spans several takeovers,
// Takeover is the worst of them.
type Overlap struct {
	verdicts.Takeover
	From, To int64
	// OldElectedAt is when the election of Old was recorded.
	OldElectedAt int64
	// FirstEvent and LastEvent are the positions in the history of the new leader's election and of the
	// old leader's last act.
	FirstEvent, LastEvent int32
	// Faults are the causes of the takeover, and Steps tell the story of the overlap.
	Faults []*recorded.Fault
	Steps  []words.Step
}

// Vacancy is a time in which surely no instance acted as leader.
type Vacancy struct {
	From, To int64
	Faults   []*recorded.Fault
}

// MeasuredElection has the Election that a verdict stores, and the overlaps and vacancies from which the
// checker makes the verdict's episodes and outages.
type MeasuredElection struct {
	verdicts.Election
	// Overlaps has the worst overlap first. OverlapsAssume has the assumptions that their proofs need.
	Overlaps       []Overlap
	OverlapsAssume verdicts.Assumptions
	Vacancies      []Vacancy
	// LongestVacancy is the longest time in which surely no instance led, and LongestPossibleVacancy
	// the longest in which none is known to have led.
	LongestVacancy, LongestPossibleVacancy int64
	// FinalVacancy is for how long no instance had led at the end, and Length is how long the history
	// is.
	FinalVacancy, Length int64
	// SilentHolder is a doubt about the first holder that may have died, and CloseGrant about the first grant that may
	// have come before the end of a lease. Each is "" if there is none.
	SilentHolder, CloseGrant string
	// LowestToken is the lowest token of any grant, if there is one.
	LowestToken int64
}

// electionContext is what all contests of a history share.
type electionContext struct {
	histories.ElectionTraits
	clock           electionClock
	historySpan     span
	allFaults       faultList
	faults          electionFaults
	hasResignations bool
	// termsFence is set if a higher term deposes a leader, whether or not that leader has heard of it.
	termsFence bool
}

// MeasureElection measures an election, whose events must have times. termsFence is as in electionContext.
func MeasureElection(h *histories.History, termsFence bool) *MeasuredElection {
	m := &MeasuredElection{Election: verdicts.Election{Instances: h.Instances()}}
	x := electionContext{ElectionTraits: histories.TraitsOf(h), clock: clockOf(h), historySpan: span{histories.OpenTime, 0}, termsFence: termsFence}
	// Despite its name, h.Faults has all events that are not from clients, including those about roles.
	for i := range h.Faults {
		x.historySpan.from = min(x.historySpan.from, h.Faults[i].Time)
		x.historySpan.to = max(x.historySpan.to, h.Faults[i].Time)
	}
	reports := h.RoleReports()
	x.allFaults = faultsOf(h, reports)
	x.faults = newElectionFaults(x.allFaults, m.Instances)
	x.hasResignations = recordsEndOfTerm(reports)
	contests := collectContests(h, reports, x.hasResignations)
	m.Length = x.historySpan.to - x.historySpan.from
	m.OfLocks = x.IsOfLocks
	for _, c := range contests {
		if c.key != "" {
			m.Keys++
		}
	}
	elections := xslices.Count(reports, func(r histories.RoleReport) bool { return r.Kind == histories.ElectionReport })
	m.Tenures = make([]verdicts.Tenure, 0, elections)
	m.Takeovers = make([]verdicts.Takeover, 0, elections)
	for _, c := range contests {
		m.addContest(c, x)
	}
	// What the history itself guarantees need not be assumed.
	m.Assumes &^= verdicts.AssumptionsNamed(h.Guarantees())
	if m.OfLocks { // its holders log each grant, and log a release before they make it
		m.Assumes &^= verdicts.AssumeTimelyResignation | verdicts.AssumeAllTakeovers
	}
	m.OverlapsAssume = verdicts.AssumptionsOfOverlap(m.Assumes)
	m.sortFindings()
	return m
}

// recordsEndOfTerm reports whether some instance resigns after it was elected.
func recordsEndOfTerm(reports []histories.RoleReport) bool {
	wasElected := map[string]bool{}
	for _, r := range reports {
		if r.Kind == histories.ResignationReport && wasElected[r.Node] {
			return true
		}
		wasElected[r.Node] = wasElected[r.Node] || r.Kind == histories.ElectionReport
	}
	return false
}

// addContest measures one lock, or one lead.
func (m *MeasuredElection) addContest(c *contest, x electionContext) {
	if m.Keys > 1 { // a lock may come into use at any time
		x.historySpan.from = c.events[0].recordedAt
	}
	if x.IsOfLocks {
		copyTokensOfWork(c.events)
	}
	leased := applyLeases(c.events, x.clock, x.IsOfLocks)
	events := leased.events
	m.LateReleases += leased.lateReleases
	if len(leased.tooClose) > 0 && m.CloseGrant == "" {
		m.CloseGrant = leased.tooClose[0].closenessDoubt(c.key, x.IsOfLocks)
	}
	m.addSetbacks(events, c.key)
	if x.InstancesMayDie {
		for _, s := range findSilentHolders(events, x.allFaults) {
			events = append(events, s.resignation())
			if m.SilentHolder == "" {
				m.SilentHolder = s.silenceDoubt(c.key, x.IsOfLocks)
			}
		}
	}
	tenures := findInstanceTenures(events, x, true /* trustsDown */)
	if contradictsDownIsStopped(tenures) {
		tenures = findInstanceTenures(events, x, false /* trustsDown */)
	}
	for _, t := range tenures {
		m.addTenure(t, c.key)
	}
	// A lease may run beyond the last event.
	end := x.historySpan.to
	for i := range events {
		end = max(end, events[i].recordedAt)
	}
	m.addTakeovers(tenures, c.key, x, end+x.clock.maxError)
	if m.Keys <= 1 {
		m.addVacancies(tenures, x.faults, x.historySpan.to)
	}
}

// sortFindings merges the findings of all contests.
func (m *MeasuredElection) sortFindings() {
	if m.Keys > 1 {
		slices.SortFunc(m.Takeovers, func(a, b verdicts.Takeover) int {
			if a.AtMS != b.AtMS {
				return cmp.Compare(a.AtMS, b.AtMS)
			}
			return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Old, b.Old))
		})
	}
	slices.SortStableFunc(m.Overlaps, func(a, b Overlap) int { return worseFirst(a.Takeover, b.Takeover) })
	slices.SortStableFunc(m.Setbacks, func(a, b verdicts.Setback) int { return cmp.Compare(a.Later.AtMS, b.Later.AtMS) })
	listed := min(len(m.Setbacks), verdicts.MaxSetbacks)
	m.MoreSetbacks = len(m.Setbacks) - listed
	m.Setbacks = m.Setbacks[:listed]
}

// findInstanceTenures returns the tenures of all instances, in the order in which they were seen to begin.
func findInstanceTenures(events []*instanceEvent, x electionContext, trustsDown bool) (all []*instanceTenure) {
	instances := collectInstances(events, x.allFaults, x.clock.maxError, trustsDown)
	// An election within the first second (LongestElection) counts as the start of the history.
	isLedFromStart := hasElectionBy(instances, x.historySpan.from+verdicts.LongestElection)
	var assumes verdicts.Assumptions
	for _, in := range instances {
		finder := instanceTenureFinder{instance: in, historySpan: x.historySpan, hasResignations: x.hasResignations, isLedFromStart: isLedFromStart}
		all = append(all, finder.findAll()...)
		assumes |= finder.assumes
	}
	slices.SortFunc(all, func(a, b *instanceTenure) int { return noticedFirst(a.began, b.began) })
	for i, t := range all {
		t.rank = i
		t.assumes |= assumes
	}
	measureQuietTimes(all, x.faults.ofStore, x.historySpan.to)
	findDisturbances(all)
	return all
}

// contradictsDownIsStopped reports whether an instance that was down came back with the role while another one led,
// or worked without the role. It may then have been only out of the poller's reach.
func contradictsDownIsStopped(tenures []*instanceTenure) bool {
	ledUntil := int64(-1)
	for _, t := range tenures {
		wasDown := t.earlier != nil && t.earlier.assumes&verdicts.AssumeDownIsStopped != 0
		workedOn := t.assumes&verdicts.AssumeDownIsStopped != 0 && len(t.acts) > 0 && t.acts[len(t.acts)-1].from > t.endedBy
		if workedOn || (wasDown && t.noticedAt <= ledUntil) {
			return true
		}
		ledUntil = max(ledUntil, t.heldUntil)
	}
	return false
}

// hasElectionBy reports whether some instance was seen to lead by a time.
func hasElectionBy(instances map[string]*instance, at int64) bool {
	for _, in := range instances {
		if slices.ContainsFunc(in.events, func(s *instanceEvent) bool { return s.kind == electionEvent && s.noticed <= at }) {
			return true
		}
	}
	return false
}

// addTenure counts the work of a tenure, and lists the tenure, split at its pauses.
func (m *MeasuredElection) addTenure(t *instanceTenure, key string) {
	m.Work += len(t.work)
	m.Assumes |= t.assumes
	if t.isUnelected {
		return
	}
	// List the tenure as lasting at least 1 ns. An empty span would be dropped, and with it a tenure
	// whose only event is its election.
	for _, s := range between(t.began.Latest, max(t.began.Latest+1, t.heldUntil)).without(t.surelyPaused) {
		m.Tenures = append(m.Tenures, verdicts.Tenure{Node: t.name, Key: key, FromMS: words.MS(s.from), ToMS: words.MS(s.to)})
	}
}

// addTakeovers adds a Takeover for each pair of tenures that followed each other or may have
// overlapped. It adds an Overlap for the pairs that surely overlapped. end is when the history
// ends.
func (m *MeasuredElection) addTakeovers(tenures []*instanceTenure, key string, x electionContext, end int64) {
	// Two holders of a lock are a failure, whatever their tokens.
	hasTokens := setLowestLaterTokens(tenures) && !m.OfLocks
	worst := worstOverlaps{indexByEnd: map[int64]int{}}
	for _, pair := range findLeaderPairs(tenures, end) {
		// Find the faults behind the takeover. The field isChange is true if pair.next directly followed
		// pair.old, and false if the pair is listed only because the two may have overlapped.
		x.faults.findCauses(pair)
		// Find out whether the test cut the overlap short, for example by healing a partition.
		pair.truncation = pair.findTruncation(x.faults, end)
		t := pair.measureTakeover(end, hasTokens)
		t.Key = key
		t.OfLock = m.OfLocks
		// The instances' own log does not say whether a resource has refused their work, so only the user can excuse it.
		isWorkExcused := !x.InstancesMayDie || x.termsFence
		if t.Fencing == verdicts.Fenced && t.Work > 0 && !isWorkExcused {
			t.Fencing = ""
		}
		if t.Overlapped && t.Fencing == "" {
			t.Fencing = pair.fencingByTerms(x)
		}
		if t.Overlapped && t.OfLock {
			pair.addLockFacts(&t)
		}
		if pair.isChange {
			m.Changes++
		}
		// A dead leader cannot overlap with its successor, so replacing one tests nothing.
		if pair.isChange && pair.replacesLivingLeader() {
			m.Tests++
		}
		if t.Overlapped {
			t.Crowd = pair.findCrowd()
			worst.add(pair, t)
		}
		m.Takeovers = append(m.Takeovers, t)
	}
	m.Overlaps = append(m.Overlaps, worst.overlaps...)
}

// worstOverlaps merges the takeovers whose overlaps end at the same time, and keeps the worst of
// them. With three leaders at once, there are three pairs, but the user should see one overlap.
type worstOverlaps struct {
	overlaps   []Overlap
	indexByEnd map[int64]int
}

func (w *worstOverlaps) add(pair *leaderPair, t verdicts.Takeover) {
	during := pair.sureSpan()
	index, isListed := w.indexByEnd[during.to]
	if isListed && worseFirst(t, w.overlaps[index].Takeover) >= 0 {
		return
	}
	began := pair.next.began.Position
	o := Overlap{Takeover: t, From: during.from, To: during.to, FirstEvent: began, LastEvent: max(pair.old.lastPosition, began), Faults: pair.faults}
	o.OldElectedAt = pair.old.began.Latest
	o.Steps = pair.describeOverlap(&o)
	if isListed {
		w.overlaps[index] = o
		return
	}
	w.indexByEnd[during.to] = len(w.overlaps)
	w.overlaps = append(w.overlaps, o)
}

// addVacancies finds the times without a leader, from the first election to the end of the history. A
// paused leader does not count as a leader.
func (m *MeasuredElection) addVacancies(tenures []*instanceTenure, faults electionFaults, end int64) {
	if len(tenures) == 0 {
		return
	}
	surely := make([]span, 0, len(tenures))
	maybe := make([]span, 0, len(tenures))
	for _, t := range tenures {
		surely = append(surely, t.surelyLed()...)
		maybe = append(maybe, t.mayHaveLed()...)
	}
	whole := between(tenures[0].began.Latest, end)
	vacant := whole.without(union(maybe))
	m.LongestVacancy = vacant.longest()
	m.LongestPossibleVacancy = whole.without(union(surely)).longest()
	m.Vacancies = slices.Grow(m.Vacancies, len(vacant))
	for _, s := range vacant {
		m.Vacancies = append(m.Vacancies, Vacancy{From: s.from, To: s.to, Faults: faults.all.inForceDuring(s)})
	}
	if last := slices.MaxFunc(tenures, func(a, b *instanceTenure) int { return cmp.Compare(a.endedBy, b.endedBy) }); last.endedBy < end {
		m.FinalVacancy = end - last.endedBy
	}
}
