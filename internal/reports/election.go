package reports

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has what reports say about an election, in place of what they say about reads.

const giveUpInTime = "Let an instance give up its role before its lease or session can expire."

// adviceOnElection says what to do about the overlap f, or what a pass rests on.
func (j *Judged) adviceOnElection(f *finding.Finding) advice {
	v := j.Verdict
	switch isViolated := j.answer() == verdicts.Violated; {
	case j.answer() == verdicts.Holds:
		return advice{nextStep: j.electionCaveat()}
	case isViolated && f.Incident == nil && len(v.Election.Setbacks) > 0:
		return advice{fix: setbackAdvice(v.Election)}
	case isViolated && f.Incident != nil && v.Election.OfLocks:
		return advice{fix: lockAdvice(f.Incident.Takeover)}
	case isViolated && f.Incident != nil && isAbout(f, verdicts.AboutOneLeader):
		return advice{fix: j.overlapAdvice(f.Incident.Takeover)}
	case isViolated && f.Incident != nil:
		return advice{fix: giveUpInTime}
	case isAbout(f, verdicts.AboutUntested) && v.Tested != nil && !v.IsInDoubt():
		return advice{fix: "A partition or a pause of the leader has to outlast its lease."}
	}
	return advice{}
}

func (j *Judged) isByWork() bool {
	return slices.ContainsFunc(j.Ruling.Findings, func(f policy.Finding) bool { return f.ByWork })
}

// electionCaveat says what a pass rests on, or returns "".
func (j *Judged) electionCaveat() string {
	v := j.Verdict
	isLimited := slices.ContainsFunc(j.Ruling.Findings, func(f policy.Finding) bool { return f.About == verdicts.AboutOverlap })
	switch {
	case v.Election.LateReleases > 0:
		return lateReleaseCaveat(v.Election)
	case !isLimited && j.needsExcuse():
		return "That is safe only if each resource checks the token. " + j.howToFailOn(verdicts.AboutStaleLeader)
	case j.isByWork() && len(v.Episodes) > 0:
		return "It was judged by work alone. That is safe only if works shows all that a leader does."
	}
	return ""
}

// electionGaps says what a pass has not tested.
func (j *Judged) electionGaps() (gaps []string) {
	v := j.Verdict
	if v.WhyUntested() != "" && !v.Election.OfLocks {
		gaps = append(gaps, "No living leader was replaced, and a dead one cannot overlap. "+j.howToFailOn(verdicts.AboutUntested))
	}
	if v.Tested != nil && !slices.ContainsFunc(v.Tested.Faults, func(f verdicts.TestedFault) bool { return testsStandby(f, v.Election) }) {
		gaps = append(gaps, "The waiting instances were not tested: none took over after its own lease had expired. The fault expire-standbys tests that.")
	}
	return gaps
}

// testsStandby reports whether a fault kept the next leader away while it waited, for longer than its takeover took.
func testsStandby(f verdicts.TestedFault, e *verdicts.Election) bool {
	if f.AimedAtLeader || f.Leaked || f.ToMS == nil || !f.Traits.Any(histories.Cuts|histories.Pauses) {
		return false
	}
	next := slices.IndexFunc(e.Takeovers, func(t verdicts.Takeover) bool { return t.AtMS > *f.FromMS })
	if next < 0 {
		return false
	}
	t := e.Takeovers[next]
	return slices.Contains(f.Targets, t.New) && (t.FailoverMS == nil || *t.FailoverMS < *f.ToMS-*f.FromMS)
}

// needsExcuse reports whether an election can pass only by its tokens, or by a limit on overlaps.
func (j *Judged) needsExcuse() bool {
	return !meetsRequirement(j.Verdict, verdicts.Requirement{About: verdicts.AboutStaleLeader, ByWork: j.isByWork()})
}

func meetsRequirement(v *verdicts.Verdict, r verdicts.Requirement) bool {
	return policy.Measure(r, v) == verdicts.Holds
}

// briefOverlapMS is how long a careful leader on a busy machine may need to resign when it wakes.
const briefOverlapMS = 2000

// overlapAdvice names a setting only if this very election would pass with it.
func (j *Judged) overlapAdvice(worst *verdicts.Takeover) string {
	v := j.Verdict
	if worst.NewWasCutOff {
		return "An instance must not take the lead while it cannot reach its store."
	}
	advice := []string{giveUpInTime}
	if worst.AfterPause && !worst.CutShort && worst.OverlapMS <= briefOverlapMS {
		advice = []string{"No election can prevent a brief overlap after a pause: a leader that wakes needs time to notice that it was replaced."}
	}
	switch {
	case meetsRequirement(v, verdicts.Requirement{About: verdicts.AboutOneLeader, ByWork: true}):
		return strings.Join(append(advice, "If an old leader may keep its role as long as it does no work, add "+j.setting("--by-work", "Options{ByWork: true}")+"."), " ")
	case meetsRequirement(v, verdicts.Requirement{About: verdicts.AboutOverlap, Limit: math.MaxInt64, ByWork: j.isByWork()}):
		advice = append(advice, "If that is acceptable, allow it with "+j.setting("--max-overlap", "Options.MaxOverlap")+".")
	case slices.ContainsFunc(v.Election.Takeovers, func(t verdicts.Takeover) bool {
		return t.Overlapped && t.CutBy == verdicts.CutByHeal && !t.NewWasCutOff
	}):
		advice = append(advice, "The old leader went on for as long as the fault did. It has to stop by itself when it cannot reach its store.")
	}
	if v.Election.Work == 0 {
		advice = append(advice, "No work was recorded, so the old leader may only have kept its role. Show a leader's work with works, and its fencing token if it has one.")
	} else if worst.Fencing == "" {
		advice = append(advice, "If a leader's work has a fencing token, show it with works.")
	}
	return strings.Join(advice, " ")
}

// writeElection writes the part of an election's report that follows the opening.
func (p *printer) writeElection(j *Judged, f *finding.Finding) {
	v := j.Verdict
	p.printParagraphs(otherSetbacks(v.Election, f))
	p.writeFailovers(v)
	if !p.Brief {
		for n, e := range v.RankedEpisodes(j.Ruling.IncidentRank) {
			if f.Incident == nil || n != f.Episode {
				p.printParagraphs([]string{e.Text})
			}
		}
		p.writeQuotes(j.quotesOn(f))
		p.writeFaults(v)
		p.writeOutages(v)
	}
	p.WriteByte('\n')
	p.writeLabelled("verdict", j.verdictText())
	p.writeLabelled("tested", ElectionTested(v.Election))
	if v.Tested != nil {
		p.printFaults(v.Tested)
	}
	if all := outagesLongestFirst(v); len(all) > 0 && !v.Election.OfLocks { // a free lock is no outage
		p.writeLabelled("outage", all[0].Text)
	}
	p.writeInput(v)
	p.labelled("warning: ", foldUnplayed(j.WarningsAfterOpening()))
}

// ElectionTested counts the instances of an election, and what they did.
func ElectionTested(e *verdicts.Election) string {
	text := counted(len(e.Instances), "instance") + ", " + counted(e.Changes, "change") + " of leader"
	if e.OfLocks {
		text = locksTested(e)
	}
	if e.Tokens > 0 {
		text += ", " + counted(e.Tokens, "token")
	}
	if e.Terms > 0 {
		text += ", " + counted(e.Terms, "term")
	}
	if e.Work > 0 {
		text += ", " + counted(e.Work, "piece") + " of work"
	}
	return text
}

func takeoverTable(e *verdicts.Election, limit int) *Table {
	t := NewTable(keyHeading(e), "old", "new", "fault", "at s", "failover", "overlap", "work", "tokens")
	shown := e.Takeovers
	if limit >= 0 {
		shown = shown[:min(limit, len(shown))]
	}
	for _, c := range shown {
		t.Row(c.Key, c.Old, c.New, cmp.Or(c.Fault, "-"), secondsToHundredths(&c.AtMS), secondsToHundredths(c.FailoverMS), takeoverOverlapCell(c), takeoverWorkCell(c), string(c.Fencing))
	}
	if more := len(e.Takeovers) - len(shown); more > 0 {
		t.Row(fmt.Sprintf("and %d more", more))
	}
	if e.Keys == 0 {
		t.fit(0, keyHeading(e))
	}
	t.dropEmptyColumns()
	return t
}

func takeoverOverlapCell(c verdicts.Takeover) string {
	least, most := secondsToHundredths(&c.OverlapMS), secondsToHundredths(new(c.MostOverlapMS+5)) // rounded up
	switch {
	case c.MarginMS != nil:
		return "none (margin " + secondsToHundredths(c.MarginMS) + ")"
	case c.CutShort && !c.Overlapped:
		return "unknown"
	case c.CutShort:
		return least + " or more"
	case c.Overlapped && c.MostOverlapMS == c.OverlapMS:
		return least
	case c.Overlapped:
		return least + " to " + most
	case c.MostOverlapMS > 0:
		return "none seen (under " + most + ")"
	}
	return "none"
}

func takeoverWorkCell(c verdicts.Takeover) string {
	switch {
	case c.IsDoubleWork():
		return "both"
	case c.IsKeptRole():
		return "new only"
	}
	return ""
}

func takeoverNotes(e *verdicts.Election) []string {
	var notes []string
	if !e.OfLocks {
		notes = append(notes, "A failover lasts from the fault to the takeover.")
	}
	if slices.ContainsFunc(e.Takeovers, func(c verdicts.Takeover) bool { return c.MarginMS != nil }) {
		notes = append(notes, marginNote(e))
	}
	if slices.ContainsFunc(e.Takeovers, func(c verdicts.Takeover) bool { return c.Crowd != nil }) {
		notes = append(notes, "An overlap of three or more stands in the row of each pair.")
	}
	return withoutEmpty(strings.Join(notes, " "))
}
