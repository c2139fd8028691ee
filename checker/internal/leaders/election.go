package leaders

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// Election says when the instances of an application acted as leader. Its times are milliseconds since the start of
// the run.
type Election struct {
	Instances []string `json:"instances"`
	// Changes counts how often the lead went to another instance, and Work the events "works".
	Changes int `json:"changes"`
	Work    int `json:"work"`
	// Tenures are in the order of the elections.
	Tenures []Tenure `json:"tenures"`
	// Takeovers has each change of leader, and any other two tenures that may have overlapped.
	Takeovers []Takeover  `json:"takeovers"`
	Assumes   Assumptions `json:"assumes,omitempty"`
}

// Tenure is a time in which an instance surely took itself for the leader. A pause ends it, and waking begins another.
type Tenure struct {
	Node   string  `json:"node"`
	FromMS float64 `json:"from_ms"`
	ToMS   float64 `json:"to_ms"`
}

// Takeover compares the tenure of a new leader with that of an earlier one.
type Takeover struct {
	Old string `json:"old"`
	New string `json:"new"`
	// AtMS is when New was seen to lead.
	AtMS float64 `json:"at_ms"`
	// Fault names what had hit Old or else the store, if that is one fault. FailoverMS is the time from its start
	// to AtMS.
	Fault      string   `json:"fault,omitempty"`
	FailoverMS *float64 `json:"failover_ms,omitempty"`
	// Overlapped is set if both surely acted as leader at some moment. They did so for at least OverlapMS. Whether or
	// not it is set, they did so for at most MostOverlapMS.
	Overlapped    bool    `json:"overlapped"`
	OverlapMS     float64 `json:"overlap_ms"`
	MostOverlapMS float64 `json:"most_overlap_ms"`
	// MarginMS is set if Old surely gave up before New took over, and is the least time between the two.
	MarginMS *float64 `json:"margin_ms,omitempty"`
	// CutShort is set if the overlap went on until its partition was healed, or until the history ended.
	CutShort bool `json:"cut_short,omitempty"`
	// Work counts what Old surely did as leader while New led.
	Work int `json:"work,omitempty"`
	// Fencing is empty unless they may have overlapped, and work has tokens. OldToken is the highest of Old's work
	// beside New, or else its last one. NewToken is the lowest of New.
	Fencing  Fencing `json:"fencing,omitempty"`
	OldToken *int64  `json:"old_token,omitempty"`
	NewToken *int64  `json:"new_token,omitempty"`
}

// Overlap is a takeover in which two instances surely acted as leader at once.
type Overlap struct {
	Takeover
	From, To              int64
	FirstEvent, LastEvent int32
	Faults                []*recorded.Fault
	Text                  string
}

// Vacancy is a time in which surely no instance acted as leader.
type Vacancy struct {
	From, To int64
	Faults   []*recorded.Fault
}

// MeasuredElection is an election, with what its episodes and outages are made from.
type MeasuredElection struct {
	Election
	// Overlaps has the worst first.
	Overlaps  []Overlap
	Vacancies []Vacancy
	// LongestVacancy is what the history shows, and LongestPossibleVacancy what it leaves open.
	LongestVacancy, LongestPossibleVacancy int64
}

// MeasureElection compares the tenures of an election, whose events must have times.
func (a *Account) MeasureElection() *MeasuredElection {
	work := a.h.Work()
	m := &MeasuredElection{Election: Election{Instances: a.h.Instances(), Work: len(work), Tenures: []Tenure{}, Takeovers: []Takeover{}}}
	hasTokens := slices.ContainsFunc(work, func(w histories.Work) bool { return w.Token != histories.Version{} })
	var end int64
	for i := range a.h.Faults {
		end = max(end, a.h.Faults[i].Time)
	}
	tenures := a.instanceTenures(end)
	var previous *instanceTenure
	for i, rivals := range rivalsOf(tenures) {
		t := tenures[i]
		if !t.isUnelected {
			for _, s := range between(t.began.Latest, max(t.began.Latest+1, t.heldUntil)).without(t.surelyPaused) {
				m.Tenures = append(m.Tenures, Tenure{t.name, words.MS(s.from), words.MS(s.to)})
			}
			if previous != nil && previous.name != t.name {
				m.Changes++
				rivals = append(slices.DeleteFunc(rivals, func(r *instanceTenure) bool { return r == previous }), previous)
			}
			if !t.isPolled && a.hasResignations {
				m.Assumes = a.toName(timelyResignation)
			}
		}
		for _, old := range rivals {
			pair := tenurePair{old: old, next: t, faults: a.faultsBefore(old, t, m.Instances)}
			m.add(pair.compare(hasTokens), old == previous)
		}
		if !t.isUnelected {
			previous = t
		}
	}
	slices.SortStableFunc(m.Overlaps, func(a, b Overlap) int { return worseFirst(a.Takeover, b.Takeover) })
	a.findVacancies(m, tenures, end)
	return m
}

func (m *MeasuredElection) add(o Overlap, isChange bool) {
	if isChange || o.Overlapped || o.MostOverlapMS > 0 {
		m.Takeovers = append(m.Takeovers, o.Takeover)
	}
	if o.Overlapped {
		m.Overlaps = append(m.Overlaps, o)
	}
}

// instanceTenures returns those of all instances, in the order in which they were seen to begin.
func (a *Account) instanceTenures(end int64) (all []*instanceTenure) {
	for in := range maps.Values(a.instances()) {
		all = append(all, in.tenures(end, a.hasResignations)...)
	}
	slices.SortFunc(all, func(a, b *instanceTenure) int {
		return cmp.Or(cmp.Compare(a.began.Latest, b.began.Latest), cmp.Compare(a.began.Position, b.began.Position))
	})
	return all
}

// rivalsOf returns for each tenure the earlier ones of other instances that may not have been over when it began.
func rivalsOf(tenures []*instanceTenure) [][]*instanceTenure {
	rivals := make([][]*instanceTenure, len(tenures))
	reach := make([]int64, len(tenures)) // of each tenure and those before it
	for i, t := range tenures {
		reach[i] = max(t.reach(), reach[max(0, i-1)])
		first, _ := slices.BinarySearch(reach[:i], t.began.Earliest)
		for _, old := range tenures[first:i] {
			if old.name != t.name && old.reach() > t.began.Earliest {
				rivals[i] = append(rivals[i], old)
			}
		}
	}
	return rivals
}

// faultsBefore returns the faults that were in force when a leader lost the lead. If none hit the leader itself,
// it returns those that hit something other than an instance, such as the store.
func (a *Account) faultsBefore(old, next *instanceTenure, instances []string) []*recorded.Fault {
	lost := min(old.endedBy, next.began.Latest)
	var ofLeader, ofStore []*recorded.Fault
	faults := a.faultsAround(old.began.Position, next.began.Position)
	for i := range faults {
		switch f := &faults[i]; {
		case !f.Acted() || f.From > lost || f.To < min(lost, next.began.Earliest)-LongestElection || f.To < old.began.Latest:
		case f.Hits(old.name):
			ofLeader = append(ofLeader, f)
		case !slices.ContainsFunc(instances, f.Hits):
			ofStore = append(ofStore, f)
		}
	}
	if ofLeader != nil {
		return ofLeader
	}
	return ofStore
}

// findVacancies looks at the time from the first election on. A paused leader is none.
func (a *Account) findVacancies(m *MeasuredElection, tenures []*instanceTenure, end int64) {
	if len(tenures) == 0 {
		return
	}
	var surely, maybe []span
	for _, t := range tenures {
		surely = append(surely, t.surelyLed()...)
		maybe = append(maybe, t.mayHaveLed()...)
	}
	whole := between(tenures[0].began.Latest, end)
	vacant := whole.without(union(maybe))
	m.LongestVacancy = vacant.longest()
	m.LongestPossibleVacancy = whole.without(union(surely)).longest()
	for _, s := range vacant {
		m.Vacancies = append(m.Vacancies, Vacancy{From: s.from, To: s.to})
	}
	for i := range a.faults {
		f := &a.faults[i]
		for k := len(vacant) - len(vacant.endingAfter(f.From)); f.Acted() && k < len(vacant) && vacant[k].from <= f.To; k++ {
			m.Vacancies[k].Faults = append(m.Vacancies[k].Faults, f)
		}
	}
}
