package checker

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file checks the leader election of an application. Such a history has no client operations.
// It only records when each instance claimed to lead and, optionally, when it did the leader's
// work. Package leaders measures it, and this file builds the verdict: an overlap of two leaders
// becomes an Episode, and a vacancy (a time without a leader) becomes an Outage.
//
// The verdict is about no consistency level, so its Promise is None. A doubt (Verdict.Doubt) is a
// warning that also withholds a pass.

// minListedVacancy is the shortest time without a leader that a verdict lists.
const minListedVacancy = int64(100 * time.Millisecond)

// checkElection judges a history in which instances elect a leader, and no client does anything.
func checkElection(h *histories.History, o Options) (*draft, error) {
	if err := validateElection(h, o); err != nil {
		return nil, err
	}
	measured := leaders.MeasureElection(h, o.Model == FencedLock)
	v := draftOfElection(h, measured)
	v.concludeElection()
	v.Incident = v.IncidentBy(nil)
	v.warnOfAll(warningsOfHistory(h))
	v.warnOfElection(h, measured)
	v.doubtLocks(measured, o)
	if why := prepare.WhyEventTimeIsImpossible(h); why != "" {
		v.Doubt(histories.CodeUnusableRecord, why)
	}
	return v, nil
}

// draftOfElection returns a draft with the overlaps and vacancies of an election. It has no class, answer or reason yet.
func draftOfElection(h *histories.History, measured *leaders.MeasuredElection) *draft {
	v := newDraft(verdicts.PathResult{Promise: None, Levels: map[Level]Answer{None: Holds}, Anomalies: []Anomaly{}})
	v.Election = &measured.Election
	if measured.Keys == 0 {
		v.Leaders = clusterTerms(h)
	}
	v.Episodes = []Episode{}
	listed := min(len(measured.Overlaps), verdicts.MaxEpisodes)
	v.MoreEpisodes = len(measured.Overlaps) - listed
	v.Outages = []verdicts.Outage{}
	if measured.Keys <= 1 {
		v.LongestOutage = &verdicts.LongestOutage{MS: words.MS(measured.LongestVacancy), MostMS: words.MS(measured.LongestPossibleVacancy)}
	}
	for _, overlap := range measured.Overlaps[:listed] {
		v.Episodes = append(v.Episodes, episodeOfOverlap(overlap, measured.OverlapsAssume))
	}
	for _, vacancy := range measured.Vacancies {
		// A free lock is no outage. Only --max-outage asks for the longest time in which it was free.
		length := vacancy.To - vacancy.From
		isFirstOfLongest := length == measured.LongestVacancy && len(v.Outages) == 0
		if length >= minListedVacancy && (!measured.OfLocks || isFirstOfLongest) {
			v.Outages = append(v.Outages, outageOfVacancy(vacancy))
		}
	}
	return v
}

// warnOfElection adds a doubt if the election ended without a leader, and a warning if its times
// seem to have the wrong unit.
func (v *draft) warnOfElection(h *histories.History, measured *leaders.MeasuredElection) {
	// A history may well end during a failover, or just after its instances were shut down. So a
	// vacancy at the end counts only if it is the longest one, and too long for an ordinary
	// election.
	isLeftVacant := measured.FinalVacancy == measured.LongestVacancy && measured.FinalVacancy > verdicts.LongestElection
	// A run waits for a leader after it has healed all faults. Settled is false if the run recorded
	// that it waited in vain.
	if !recorded.Settled(h) {
		v.Doubt(verdicts.CodeUnsettled, "no instance led at the end, although all faults were healed; look in their logs for why")
	} else if isLeftVacant && !measured.OfLocks { // a lock may well be free
		v.Doubt(verdicts.CodeUnsettled, "no instance led in the last "+verdicts.OutageLength(words.MS(measured.FinalVacancy))+"; look in their logs for why")
	}
	if measured.Changes > 0 && measured.Length < verdicts.MinPlausibleElection {
		v.Facts.IsBriefElection = true
		v.Warn(verdicts.CodeBriefElection, fmt.Sprintf("the whole election lasted %v; %s", time.Duration(measured.Length), verdicts.TimeUnitAdvice))
	}
}

// doubtLocks adds a doubt for each takeover that a log does not decide. The holder of a fenced lock may lose it at any
// time, so that model needs no release, but it needs tokens.
func (v *draft) doubtLocks(measured *leaders.MeasuredElection, o Options) {
	isFenced := o.Model == FencedLock
	if measured.SilentHolder != "" && !isFenced {
		v.Doubt(histories.CodeInconclusiveLog, measured.SilentHolder)
	}
	if measured.CloseGrant != "" {
		v.Doubt(histories.CodeInconclusiveLog, measured.CloseGrant)
	}
	if isFenced && max(measured.Tokens, measured.Terms) < 2 {
		v.Doubt(histories.CodeInconclusiveLog, "there are no two fencing tokens to compare; name their field with --field token=NAME")
	}
	if initial, isToken := o.Default.AsInt(); isFenced && isToken && measured.Tokens > 0 && measured.LowestToken <= initial {
		v.Doubt(histories.CodeInconclusiveLog, fmt.Sprintf("the token %d is not above the initial token %d", measured.LowestToken, initial))
	}
}

// hasUncheckedWork reports whether a history has the work of instances besides operations. Only an election checks work.
func hasUncheckedWork(h *histories.History) bool { return len(h.Operations) > 0 && len(h.Work()) > 0 }

// errNoInstances is returned for a history that reports roles, but has neither operations nor a
// list of instances.
var errNoInstances = fmt.Errorf("%w: it has no operations. To check it as an election, list the instances in an event such as "+
	`{"time":0,"process":"cluster","type":"info","f":"members","value":["a1","a2"],"role":"instance"}`, ErrNothingChecked)

// validateElection returns an error if the options or the events do not fit an election.
func validateElection(h *histories.History, o Options) error {
	// To have one holder at a time is what it means for a lock to be linearizable.
	isOfLock := o.Model == Mutex || o.Model == FencedLock
	hasKeys := slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return histories.IsOfInstance(&e) && histories.NamesKeyOrShard(&e) })
	isAboutLocks := isOfLock || hasKeys || histories.TraitsOf(h).IsOfLocks
	hasLevel := o.Promise != "" && o.Promise != None && !isAboutLocks
	hasModel := o.Model != (Model{}) && !isOfLock
	hasOptionAboutReads := hasModel || hasLevel || o.MaxStaleness > 0 || len(o.Paths) > 0
	if hasOptionAboutReads {
		return fmt.Errorf("%w: it is an election, which has no reads, so no model, level or staleness applies", ErrNothingChecked)
	}
	// h.Faults has all events that are not operations, including the reports of roles.
	if i := slices.IndexFunc(h.Faults, func(e histories.Event) bool { return e.Time == histories.UnknownTime }); i >= 0 {
		return fmt.Errorf("event %d has no time, which each event of an election needs", h.Faults[i].Index)
	}
	lacksKey := func(e histories.Event) bool { return e.Key.IsNil() && histories.IsOfInstance(&e) }
	if hasKeys && slices.ContainsFunc(h.Faults, lacksKey) {
		return errors.New("the election has several locks or shards, so each of its events needs the field key")
	}
	return nil
}

// episodeOfOverlap converts a period with two leaders to an Episode that blames the leader who
// should have stopped.
func episodeOfOverlap(o leaders.Overlap, assumes verdicts.Assumptions) Episode {
	e := Episode{
		Node: o.Old, Kind: verdicts.EpisodeTwoLeaders, DeposedLeader: true, Evidence: verdicts.EvidenceClaimed,
		FromMS: new(words.MS(o.From)), ToMS: new(words.MS(o.To)), FirstEvent: int(o.FirstEvent), LastEvent: int(o.LastEvent),
		Successor: &verdicts.Term{Node: o.New, FromMS: &o.AtMS}, Takeover: &o.Takeover, Assumes: assumes,
	}
	if o.NewWasCutOff {
		// Normally the old leader is to blame. But here the new leader took the role while it was
		// cut off. So the old leader was the rightful one, and the two swap places.
		e.Node = o.New
		e.Successor = &verdicts.Term{Node: o.Old, FromMS: new(words.MS(o.OldElectedAt))}
	}
	setCause(&e, o.Faults)
	e.Tell(words.Story{Steps: o.Steps})
	return e
}

// outageOfVacancy converts a time without a leader to an Outage.
func outageOfVacancy(vacancy leaders.Vacancy) verdicts.Outage {
	o := verdicts.Outage{Of: verdicts.Leading, FromMS: new(words.MS(vacancy.From)), ToMS: new(words.MS(vacancy.To)), LengthMS: words.MS(vacancy.To - vacancy.From), Majority: verdicts.MajorityUnknown}
	for _, f := range vacancy.Faults {
		o.Faults = append(o.Faults, verdicts.OutageFault{Fault: faultOf(&f.FaultSpan), Majority: verdicts.MajorityUnknown})
	}
	o.Text = o.Describe()
	return o
}
