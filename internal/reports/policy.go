package reports

import (
	"cmp"
	"io"
	"slices"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ListsRequirements reports whether more was required than the promises, which the table of paths shows.
func ListsRequirements(r *policy.Ruling) bool {
	// A limit on staleness that was not kept is in the headline.
	isListed := func(f policy.Finding) bool {
		ofEveryElection := f.From == policy.Promise && (f.About == verdicts.AboutOneLeader || f.About == verdicts.AboutUntested)
		return (f.Added() && !ofEveryElection) || (f.Limit > 0 && f.Answer == verdicts.Holds)
	}
	return r.Policy != "" || r.HasExcuses() || slices.ContainsFunc(r.Findings, isListed)
}

// RequirementTable returns a row for each requirement, with its source, its status and the reason.
func RequirementTable(r *policy.Ruling) *Table {
	t := NewTable("required", "by", "", "why")
	for _, required := range r.Requirements() {
		t.Row(required.Name(), from(required.From), statusWord(required), required.Why)
	}
	return t
}

// statusWord says what became of a requirement.
func statusWord(r verdicts.Requirement) string {
	switch {
	case r.Status == verdicts.StatusOtherSystem:
		return "other system"
	case r.Answer == "":
		return "not checked"
	case asksNothing(r):
		return "nothing required"
	case r.Status != verdicts.StatusMet && r.Answer == verdicts.Holds:
		return "allowed"
	}
	return answerWord(r.Answer)
}

// asksNothing reports whether a requirement is the level none, which even a divergent path meets.
func asksNothing(r verdicts.Requirement) bool {
	return r.Asked == string(verdicts.None) && r.Answer == verdicts.Holds
}

// RulingNotes returns the notes of a ruling that do not repeat a requirement.
func RulingNotes(r *policy.Ruling) []string {
	told := map[string]bool{}
	for _, required := range r.Requirements() {
		told[required.From+": "+required.Why] = true
	}
	return slices.DeleteFunc(slices.Clone(r.Notes), func(note string) bool { return told[note] })
}

// shortReason is the longest reason that a table for a terminal has room for.
const shortReason = 28

// Policy writes a row for each requirement of a ruling. Excuses and other long reasons follow the table.
// A brief one leaves out what [Judged.Text] has said: the levels that paths kept as promised, and the headline's reason.
func Policy(w io.Writer, r *policy.Ruling, o TextOptions) error {
	p := newPrinter(o)
	p.policyHead(r.Policy, r.Answer)
	t := NewTable("required", "by", "", "found")
	t.Indent = "  "
	var reasons []string
	for i, required := range r.Requirements() {
		if o.Brief && required.From == policy.Promise && required.Status == verdicts.StatusMet && i < len(r.Findings) && r.Findings[i].Level != "" {
			continue
		}
		found := ""
		if i < len(r.Findings) && r.Findings[i].Level != "" {
			found = foundInReads(r, &r.Findings[i])
		}
		switch {
		case i < len(r.Findings) && r.Findings[i].Excused != "":
			reasons = append(reasons, required.Why)
			found = cmp.Or(found, r.Findings[i].Why)
		case found != "", required.Status == verdicts.StatusOtherSystem:
		case len(required.Why) <= shortReason:
			found = required.Why
		case o.Brief && (isOnlyBroken(r, i) || (required.About == verdicts.AboutLostWrites && required.Answer == verdicts.Violated)):
			found = "see above"
		case required.Status != verdicts.StatusMet || required.Limit > 0:
			found = "see below"
			reasons = append(reasons, required.Name()+": "+required.Why)
		}
		t.Row(required.Name(), from(required.From), statusWord(required), found)
	}
	t.dropEmptyColumns()
	t.Color = wordColor
	p.table(t)
	p.wrap("  ", 4, slices.Concat(unique(reasons), RulingNotes(r))...)
	return p.flush(w)
}

// foundInReads returns the class of the reads that a level was checked on, or the allowed anomalies in place of "divergent".
func foundInReads(r *policy.Ruling, f *policy.Finding) string {
	class := r.ClassOf(f)
	if class != f.Reads.Class && len(f.Kinds) > 0 {
		return policy.Names(f.Kinds, ", ")
	}
	return classWord(class, f.Reads.Kept, f.Reads)
}

// policyHead writes the name of a policy, if there is one, and in one word whether all requirements were met.
func (p *printer) policyHead(name string, a verdicts.Answer) {
	head := "requirements"
	if name != "" {
		head = "policy " + clean(name)
	}
	p.WriteString("\n" + head + ": ")
	p.paint(wordColor(answerWord(a)), answerWord(a))
	p.WriteByte('\n')
}

// isOnlyBroken reports whether a requirement fails a history, and no other does. The headline then says why.
func isOnlyBroken(r *policy.Ruling, n int) bool {
	all := r.Requirements()
	fails := func(required verdicts.Requirement) bool { return required.Answer == verdicts.Violated }
	return slices.IndexFunc(all, fails) == n && !slices.ContainsFunc(all[n+1:], fails)
}
