package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/pipeline/former"
)

// brief writes what follows the opening on one screen: one table, what was
// tested, and the warnings.
func (p *printer) brief(j *Judged) {
	v := j.Verdict
	if a := j.worstAnomaly(); a != nil && len(v.Episodes) == 0 && j.answer() == checker.Violated {
		p.WriteByte('\n')
		p.wrap("", 0, asSentence(a.Kind.Text())+prefixed(" Cause: ", sentenceEnd(a.Cause)))
	}
	p.tables(j, p.pathTable(j))
	if v.Tested != nil {
		p.WriteByte('\n')
		p.printTested(j)
		p.briefOutages(v)
		if all := v.Tested.NotRestarted; len(all) > 0 {
			first := all[0] // the warnings name the others
			lines := slices.Collect(strings.Lines(first.Log))
			first.Log = strings.Join(lines[max(0, len(lines)-shownLog):], "")
			p.notRestarted(first)
		}
	}
	p.warn(j.runWarnings())
}

// runWarnings returns the warnings of a run that its opening does not have. Those of single paths
// are about their measurements, and do not bear on the result.
func (j *Judged) runWarnings() []string {
	v := j.Verdict
	reason := j.firstDoubt()
	inOpening := func(n checker.Note) bool {
		isReason := reason != nil && n == *reason
		return isReason || isCondition(n) || IsInOpening(n) || (n.Code == checker.CodeUnfinished && v.Unfinished != nil)
	}
	return histories.Texts(slices.DeleteFunc(distinct(former.Notes(v.Warnings, v.Notes)), inOpening))
}

// operations says how many writes and reads there were.
func operations(t *checker.Tested) string {
	return outcomesText(t.Writes, "write") + prefixed(", ", acceptedMoves(t.Writes)) + " and " + outcomesText(t.Reads, "read")
}

// worstAnomaly returns the first anomaly that the full text shows, or nil.
func (j *Judged) worstAnomaly() *checker.Anomaly {
	v := j.Verdict
	if v.WithLog != nil && len(v.WithLog.Anomalies) > 0 {
		return &v.WithLog.Anomalies[0]
	}
	var all []told
	for _, path := range j.pathsWith(checker.Violated) {
		if x := path.Verdict; len(x.Anomalies) > 0 {
			all = append(all, told{path.PathVerdict, path.Answer, &x.Anomalies[0]})
		}
	}
	worstFirst(all)
	if len(all) == 0 {
		return nil
	}
	return all[0].anomaly
}

// printTested writes a line each on operations, faults, leaders and overlaps.
func (p *printer) printTested(j *Judged) {
	t := j.Verdict.Tested
	item := func(name, text string) {
		if text != "" {
			p.wrap(fmt.Sprintf("%-*s", labelWidth, name), labelWidth, text)
		}
	}
	item("tested", operations(t))
	item("", harmlessFailuresText(t.Writes))
	item("faults", effectiveFaults(t))
	var leaks, idle []string
	for _, f := range t.Faults {
		switch {
		case f.Leaked:
			leaks = append(leaks, f.Name+" did not separate the nodes"+prefixed(": ", f.Why))
		case !f.TookEffect && len(f.Disks) > 0: // it has killed the nodes, and may be named as a cause
			idle = append(idle, f.Name+" dropped nothing"+prefixed(": ", f.Why))
		case !f.TookEffect:
			idle = append(idle, f.Name+" had no effect"+prefixed(": ", f.Why))
		}
	}
	idle = unique(append(leaks, idle...))
	if n := len(idle) - shownIdle; n > 1 {
		idle = append(idle[:shownIdle], fmt.Sprintf("and %d more like these", n))
	}
	for _, text := range idle {
		item("", text)
	}
	if overlap := j.leadingOverlap(); overlap != "" {
		item("leader", counted(len(t.LeaderChanges), "change")+"; "+overlap)
		item("", j.Verdict.OverlapBound)
	} else if len(t.LeaderChanges) > 0 {
		item("leader", oldLeaders(t))
	}
}

const (
	// labelWidth is the width of the labels at the end of the text on a run.
	labelWidth = len("report  ")
	// shownHits is how many faults are named with their nodes, and shownIdle how many without an
	// effect are explained.
	shownHits = 5
	shownIdle = 3
	// shownLog is how many lines of a log are shown.
	shownLog = 5
)

// outcomesText says how many operations there were, and how many did not succeed.
func outcomesText(o checker.Outcomes, what string) string {
	var bad []string
	if o.Failed > 0 {
		bad = append(bad, fmt.Sprintf("%d failed", o.Failed))
	}
	if o.Unknown > 0 {
		bad = append(bad, fmt.Sprintf("%d of unknown outcome", o.Unknown))
	}
	text := counted(o.OK+o.Failed+o.Unknown, what)
	if len(bad) > 0 {
		text += " (" + strings.Join(bad, ", ") + ")"
	}
	return text
}

// effectiveFaults says how many faults took effect, and names them. If they are many, it leaves out
// their nodes.
func effectiveFaults(t *checker.Tested) string {
	if len(t.Faults) == 0 {
		return "none"
	}
	var kinds, hits []string
	for _, f := range t.Faults {
		if f.TookEffect {
			kinds = append(kinds, f.Name)
			hits = append(hits, f.Name+prefixed(" ", strings.Join(f.Targets, " ")))
		}
	}
	if hits = namesWithCounts(hits); len(hits) > shownHits {
		hits = namesWithCounts(kinds)
	}
	return fmt.Sprintf("%d of %d took effect%s", len(kinds), len(t.Faults), prefixed(": ", strings.Join(hits, ", ")))
}

// namesWithCounts lists each name once, and says how often it came: "pause n1 (2 times)".
func namesWithCounts(names []string) (list []string) {
	times := map[string]int{}
	for _, name := range names {
		times[name]++
	}
	for _, name := range unique(names) {
		if times[name] > 1 {
			name = fmt.Sprintf("%s (%d times)", name, times[name])
		}
		list = append(list, name)
	}
	return list
}
