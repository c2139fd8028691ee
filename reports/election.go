package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/policy"
)

// This file has what reports say about an election, in place of what they say about reads.

// forElection makes the headline of an election.
func (h *headline) forElection() {
	v := h.Verdict
	h.said = statement{lead: h.electionClause()}
	h.reserveCrashes()
	if !h.decidedBy(checker.AboutOutages) {
		h.addSentence(h.outageSentence())
	}
	isLimited := slices.ContainsFunc(h.Ruling.Findings, func(f policy.Finding) bool { return f.About == checker.AboutOverlap })
	switch {
	case h.final.Answer == checker.Holds && len(v.Episodes) > 0 && !isLimited:
		h.allowed = "That is safe only if each resource checks the token. To fail on it, use --fail-on stale-leader."
	case h.final.Answer == checker.Violated && h.decidedBy(checker.AboutOneLeader) && v.Episodes[0].Takeover.Fencing == "":
		h.allowed = "If that is acceptable, allow it with --max-overlap. If a leader's work has a fencing token, show it with works."
	case h.decidedBy(checker.AboutUntested) && v.Tested != nil && v.Levels[checker.None] == checker.Holds:
		h.addSentence("A fault at the leader has to outlast its lease: see --faults, --depose-within and --time")
	}
}

// electionClause says why an election has its result. It begins with the verb.
func (j *Judged) electionClause() string {
	v := j.Verdict
	f := j.Ruling.Deciding(v)
	ofRun := slices.IndexFunc(v.Doubts, func(n checker.Note) bool { return n.Code != checker.CodeNotDecided })
	switch {
	case f == nil && len(v.Episodes) == 0:
		return "had one leader at a time: " + j.Final().Reason
	case f == nil, f.About == checker.AboutOneLeader && f.Answer == checker.Violated:
		return "had two leaders at once: " + j.Final().Reason
	case f.Answer == checker.Undecided && ofRun >= 0:
		return "is undecided: " + v.Doubts[ofRun].Text
	case f.Answer == checker.Undecided && f.From == policy.Promise:
		return "is undecided: " + f.Why
	}
	return j.addedClause(f)
}

// election writes what follows the opening.
func (p *printer) election(j *Judged) {
	v := j.Verdict
	p.failovers(v)
	if !p.Brief {
		for _, e := range v.Episodes[min(1, len(v.Episodes)):] {
			p.printParagraphs([]string{e.Text})
		}
		p.quotes(j)
		p.faults(v)
		p.outages(v)
	}
	p.WriteByte('\n')
	p.labelled("tested", ElectionTested(v.Election))
	if v.Tested != nil {
		p.printFaults(v.Tested)
	}
	if all := longestFirst(v); len(all) > 0 {
		p.labelled("outage", all[0].Text)
	}
	p.warn(foldUnplayed(j.warningsAfterOpening()))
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
	t := NewTable("old", "new", "fault", "at s", "failover", "overlap", "tokens")
	for i, c := range e.Takeovers {
		if i == limit {
			t.Row(fmt.Sprintf("and %d more", len(e.Takeovers)-i))
			break
		}
		t.Row(c.Old, c.New, cmp.Or(c.Fault, "-"), secondsToHundredths(&c.AtMS), secondsToHundredths(c.FailoverMS), takeoverOverlapCell(c), string(c.Fencing))
	}
	t.dropEmptyColumns()
	return t
}

func takeoverOverlapCell(c checker.Takeover) string {
	least, most := secondsToHundredths(&c.OverlapMS), secondsToHundredths(new(c.MostOverlapMS+5)) // rounded up
	switch {
	case c.MarginMS != nil:
		return "none (margin " + secondsToHundredths(c.MarginMS) + ")"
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

func takeoverNotes(e *checker.Election) []string {
	notes := []string{"A failover lasts from the fault to the takeover."}
	if slices.ContainsFunc(e.Takeovers, func(c checker.Takeover) bool { return c.MarginMS != nil }) {
		notes = append(notes, "The margin is how long before that the old leader had stopped.")
	}
	return []string{strings.Join(notes, " ")}
}
