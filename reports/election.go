package reports

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/policy"
)

// This file has what reports say about an election, in place of what they say about reads.

// forElection makes the headline of an election.
func (h *headline) forElection() {
	v := h.Verdict
	h.said = h.electionStatement()
	h.reserveCrashes()
	if !h.decidedBy(checker.AboutOutages) {
		h.addSentence(h.outageSentence())
	}
	switch {
	case h.final.Answer == checker.Holds:
		h.allowed = h.electionCaveat()
		if h.allowed != "" {
			h.addNextStep(h.allowed)
		}
		h.laterAdvice = h.electionGap()
	case h.final.Answer == checker.Violated && h.decidedBy(checker.AboutOneLeader):
		h.laterAdvice = h.overlapAdvice()
	case h.decidedBy(checker.AboutUntested) && v.Tested != nil && !v.IsInDoubt():
		h.addSentence("A partition or a pause of the leader has to outlast its lease: see --faults, --depose-within and --time")
	}
}

func (j *Judged) isByWork() bool {
	return slices.ContainsFunc(j.Ruling.Findings, func(f policy.Finding) bool { return f.ByWork })
}

// electionCaveat says what a pass rests on, or returns "".
func (j *Judged) electionCaveat() string {
	v := j.Verdict
	isLimited := slices.ContainsFunc(j.Ruling.Findings, func(f policy.Finding) bool { return f.About == checker.AboutOverlap })
	switch {
	case !isLimited && j.needsExcuse():
		return "That is safe only if each resource checks the token. " + howToFailOn(checker.AboutStaleLeader)
	case j.isByWork() && len(v.Episodes) > 0:
		return "It was judged by work alone. That is safe only if works shows all that a leader does."
	}
	return ""
}

// electionGap says what a pass has not tested, or returns "".
func (j *Judged) electionGap() string {
	v := j.Verdict
	var gaps []string
	if v.WhyUntested() != "" {
		gaps = append(gaps, "No living leader was replaced, and a dead one cannot overlap. "+howToFailOn(checker.AboutUntested))
	}
	if v.Tested != nil && !slices.ContainsFunc(v.Tested.Faults, func(f checker.TestedFault) bool { return testsStandby(f, v.Election) }) {
		gaps = append(gaps, "The waiting instances were not tested: none took over after its own lease had expired. The fault expire-standbys tests that.")
	}
	return strings.Join(gaps, " ")
}

// testsStandby reports whether a fault kept the next leader away while it waited, for longer than its takeover took.
func testsStandby(f checker.TestedFault, e *checker.Election) bool {
	if f.AimedAtLeader || f.Leaked || f.ToMS == nil || !f.Traits.Any(histories.Cuts|histories.Pauses) {
		return false
	}
	next := slices.IndexFunc(e.Takeovers, func(t checker.Takeover) bool { return t.AtMS > *f.FromMS })
	if next < 0 {
		return false
	}
	t := e.Takeovers[next]
	return slices.Contains(f.Targets, t.New) && (t.FailoverMS == nil || *t.FailoverMS < *f.ToMS-*f.FromMS)
}

// needsExcuse reports whether an election can pass only by its tokens, or by a limit on overlaps.
func (j *Judged) needsExcuse() bool {
	return !meetsRequirement(j.Verdict, checker.Requirement{About: checker.AboutStaleLeader, ByWork: j.isByWork()})
}

func meetsRequirement(v *checker.Verdict, r checker.Requirement) bool {
	return policy.Measure(r, v) == checker.Holds
}

// briefOverlapMS is how long a careful leader on a busy machine may need to resign when it wakes.
const briefOverlapMS = 2000

// overlapAdvice names a setting only if this very election would pass with it.
func (j *Judged) overlapAdvice() string {
	v := j.Verdict
	worst := v.Episodes[0].Takeover
	if worst.NewWasCutOff {
		return "An instance must not take the lead while it cannot reach its store."
	}
	var advice []string
	if worst.AfterPause && !worst.CutShort && worst.OverlapMS <= briefOverlapMS {
		advice = append(advice, "No election can prevent a brief overlap after a pause: a leader that wakes needs time to notice that it was replaced.")
	}
	switch {
	case meetsRequirement(v, checker.Requirement{About: checker.AboutOneLeader, ByWork: true}):
		return strings.Join(append(advice, "If an old leader may keep its role as long as it does no work, add --by-work."), " ")
	case meetsRequirement(v, checker.Requirement{About: checker.AboutOverlap, Limit: math.MaxInt64, ByWork: j.isByWork()}):
		advice = append(advice, "If that is acceptable, allow it with --max-overlap.")
	case slices.ContainsFunc(v.Election.Takeovers, func(t checker.Takeover) bool { return t.Overlapped && t.CutBy == checker.CutByHeal && !t.NewWasCutOff }):
		advice = append(advice, "The old leader went on for as long as the fault did. It has to stop by itself when it cannot reach its store.")
	}
	if v.Election.Work == 0 {
		advice = append(advice, "No work was recorded, so the old leader may only have kept its role. Show a leader's work with works, and its fencing token if it has one.")
	} else if worst.Fencing == "" {
		advice = append(advice, "If a leader's work has a fencing token, show it with works.")
	}
	return strings.Join(advice, " ")
}

// electionStatement says why an election has its result.
func (j *Judged) electionStatement() resultStatement {
	v := j.Verdict
	f := j.Ruling.Deciding(v)
	ofRun := slices.IndexFunc(v.Doubts, func(n checker.Note) bool { return n.Code != checker.CodeNotDecided })
	switch {
	case f == nil && j.isByWork() && !j.needsExcuse():
		return resultStatement{finding: j.Final().Reason, lead: "had no double work"}
	case f == nil && len(v.Episodes) == 0 && j.needsExcuse():
		return resultStatement{finding: j.Final().Reason, lead: "may have had two leaders at once"}
	case f == nil && len(v.Episodes) == 0:
		return resultStatement{finding: j.Final().Reason, lead: "had one leader at a time"}
	case f == nil, f.About == checker.AboutOneLeader && f.Answer == checker.Violated:
		atOnce := "two"
		if crowd := j.Incident().Takeover.Crowd; crowd != nil && crowd.AtOnce > 2 {
			atOnce = strconv.Itoa(crowd.AtOnce)
		}
		return resultStatement{finding: j.Final().Reason, lead: "had " + atOnce + " leaders at once"}
	case f.Answer == checker.Undecided && ofRun >= 0:
		return resultStatement{finding: v.Doubts[ofRun].Text, lead: "is undecided"}
	case f.Answer == checker.Undecided && f.From == policy.Promise:
		return resultStatement{finding: f.Why, lead: "is undecided"}
	}
	return j.addedStatement(f)
}

// writeElection writes the part of an election's report that follows the opening.
func (p *printer) writeElection(j *Judged) {
	v := j.Verdict
	p.writeFailovers(v)
	if !p.Brief {
		told := j.Incident()
		for _, e := range v.Episodes {
			if e.Node != told.Node || e.FirstEvent != told.FirstEvent {
				p.printParagraphs([]string{e.Text})
			}
		}
		p.writeQuotes(j)
		p.writeFaults(v)
		p.writeOutages(v)
	}
	p.WriteByte('\n')
	p.writeLabelled("tested", ElectionTested(v.Election))
	if v.Tested != nil {
		p.printFaults(v.Tested)
	}
	if all := outagesLongestFirst(v); len(all) > 0 {
		p.writeLabelled("outage", all[0].Text)
	}
	p.writeInput(v)
	p.warn(foldUnplayed(j.WarningsAfterOpening()))
}

// ElectionTested counts the instances of an election, and what they did.
func ElectionTested(e *checker.Election) string {
	text := counted(len(e.Instances), "instance") + ", " + counted(e.Changes, "change") + " of leader"
	if e.Work > 0 {
		text += ", " + counted(e.Work, "piece") + " of work"
	}
	return text
}

func takeoverTable(e *checker.Election, limit int) *Table {
	t := NewTable("old", "new", "fault", "at s", "failover", "overlap", "work", "tokens")
	for i, c := range e.Takeovers {
		if i == limit {
			t.Row(fmt.Sprintf("and %d more", len(e.Takeovers)-i))
			break
		}
		t.Row(c.Old, c.New, cmp.Or(c.Fault, "-"), secondsToHundredths(&c.AtMS), secondsToHundredths(c.FailoverMS), takeoverOverlapCell(c), takeoverWorkCell(c), string(c.Fencing))
	}
	t.dropEmptyColumns()
	return t
}

func takeoverOverlapCell(c checker.Takeover) string {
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

func takeoverWorkCell(c checker.Takeover) string {
	switch {
	case c.IsDoubleWork():
		return "both"
	case c.IsKeptRole():
		return "new only"
	}
	return ""
}

func takeoverNotes(e *checker.Election) []string {
	notes := []string{"A failover lasts from the fault to the takeover."}
	if slices.ContainsFunc(e.Takeovers, func(c checker.Takeover) bool { return c.MarginMS != nil }) {
		notes = append(notes, "The margin is how long before that the old leader had stopped.")
	}
	if slices.ContainsFunc(e.Takeovers, func(c checker.Takeover) bool { return c.Crowd != nil }) {
		notes = append(notes, "An overlap of three or more stands in the row of each pair.")
	}
	return []string{strings.Join(notes, " ")}
}
