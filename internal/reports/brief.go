package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// writeBrief writes what follows the opening on one screen: one table, one proof, what was
// tested, and the warnings.
func (p *printer) writeBrief(j *Judged, f *finding.Finding) {
	v := j.Verdict
	if f.Incident == nil { // the proof stands in for the story
		p.briefProof(f)
	}
	// The only path of a failure has no figures to add to the story.
	if j.hasPaths() || j.answer() != verdicts.Violated || (v.StaleReads > 0 && (f.Incident == nil || f.Requirement.About.IsStaleness())) {
		p.tables(j, p.pathTable(j))
	}
	if f.Incident != nil {
		p.briefProof(f)
	}
	p.WriteByte('\n')
	p.writeLabelled("verdict", j.verdictText())
	p.writeLabelled("", j.noMessageLost())
	p.writeLabelled("proof", j.confirmedBroken())
	p.writeLabelled("proof", j.verified())
	if breaksStrongerLevel(v) && (j.PassesDivergent() || (v.Tested == nil && !j.hasPaths() && isAbout(f, verdicts.AboutLevel))) {
		p.writeLabelled("levels", "weakest broken: "+levelNames(v.WeakestBroken))
	}
	if v.Tested != nil {
		p.printTested(j, f)
	} else {
		p.writeLabelled("tested", Checked(v)+"; model "+v.Model)
	}
	p.writeLabelled("behind", RecordsBehind(v))
	p.briefOutages(v)
	p.writeLabelled("copies", Metadata(v).Compared)
	if v.WithLog != nil && (v.Tested == nil || differs(v) || len(v.WithLog.Anomalies) > 0) {
		p.writeLabelled("log", WithLogText(v))
	}
	p.writeInput(v)
	if v.Tested != nil && len(v.Tested.NotRestarted) > 0 {
		first := v.Tested.NotRestarted[0] // the warnings name the others
		lines := slices.Collect(strings.Lines(first.Log))
		from := max(0, len(lines)-maxLogLines)
		for from > 0 && strings.HasPrefix(lines[from], "  ") { // a stack of Go says most at its beginning
			from--
		}
		first.Log = strings.Join(lines[from:], "")
		p.notRestarted(first)
	}
	p.labelled("warning: ", foldUnplayed(j.WarningsAfterOpening()))
}

// briefProof writes the proof of a finding, without what its story has said.
func (p *printer) briefProof(f *finding.Finding) {
	if f.Proof == nil {
		return
	}
	a := *f.Proof
	f = new(*f)
	f.Proof = &a
	hasStory := f.Incident != nil && !f.IsAboutProof
	if causeBesideStory(p.named, f) != "" {
		a.Cause = ""
	}
	if !hasStory || !speaksForItself(&a, f.Story() != nil) {
		p.anomaly(f)
		return
	}
	if a.Kind == verdicts.KindNotLinearizable { // the story says more, and linearizability may not be required
		p.title(bold, "The operations that prove it")
	} else {
		p.anomalyTitle(f)
	}
	p.causeAndProof(naming.Anomaly(p.named, &a))
}

func isAboutWrites(a *verdicts.Anomaly) bool {
	return len(a.Witness) > 0 && !slices.ContainsFunc(a.Witness, func(op verdicts.Witness) bool { return op.F != "write" && op.F != "cas" })
}

// speaksForItself reports whether the table of an anomaly's operations needs no words beside the story. A story of
// a divergence explains any kind of anomaly, and other stories only an old value.
func speaksForItself(a *verdicts.Anomaly, isDivergenceTold bool) bool {
	_, show := naming.ShortenOperations(a.Witness, maxKeyAndValueWidth)
	needsWords := func(op verdicts.Witness) bool {
		return op.F == "txn" || Deed(&op, "", show, nil) != Deed(&op, "", histories.Value.Display, nil)
	}
	isOld := a.Kind == verdicts.KindStale || a.Kind == verdicts.KindStuck || a.Kind == verdicts.KindRegress
	return len(a.Cycle) == 0 && (isDivergenceTold || (isOld && !slices.ContainsFunc(a.Witness, needsWords)))
}

// foldUnplayed returns the texts of some warnings. Of many lines of a schedule that were not carried out, it names the first.
func foldUnplayed(all []verdicts.Note) []string {
	isUnplayed := func(n verdicts.Note) bool { return n.Code == verdicts.CodeScheduleUnplayed }
	others := slices.DeleteFunc(slices.Clone(all), isUnplayed)
	unplayed := len(all) - len(others)
	if unplayed <= maxIdleFaults {
		return histories.Texts(all)
	}
	first := all[slices.IndexFunc(all, isUnplayed)]
	return append(histories.Texts(others), fmt.Sprintf("%s; and %d more of its lines, which the report lists", first.Text, unplayed-1))
}

// writeLabelled writes a text after its label, unless it is empty.
func (p *printer) writeLabelled(label, text string) {
	if text != "" {
		p.wrap(fmt.Sprintf("%-*s", labelWidth, label), labelWidth, text)
	}
}

// WarningsAfterOpening returns the warnings that the opening does not have.
func (j *Judged) WarningsAfterOpening() []verdicts.Note {
	v := j.Verdict
	reason := j.firstDoubt()
	found := j.findings()
	tellsLoss := found.Kind == finding.Loss && found.Story() != nil
	inOpening := func(n verdicts.Note) bool {
		isReason := reason != nil && n == *reason && !j.isUndecidedAfterCrash()
		return isReason || (tellsLoss && n.Code == verdicts.CodeRolledBack) || isCondition(n) || n.Code == verdicts.CodeMomentMissed || (n.Code == verdicts.CodeUnfinished && v.Unfinished != nil)
	}
	notes := slices.DeleteFunc(warningNotes(v), inOpening)
	for i := range notes {
		if j.InGo && notes[i].Code == verdicts.CodeTryInitial {
			notes[i].Text += "; in Go, set Options.Initial"
		}
	}
	return notes
}

// describeOperationCounts says how many writes and reads a run had.
func describeOperationCounts(v *verdicts.Verdict) string {
	t := v.Tested
	if subjectOf(v) == verdicts.OfTransactions { // the table of paths counts each transaction that reads
		return outcomesText(t.Writes, "writing transaction") + " and " + outcomesText(t.Reads, "read-only transaction")
	}
	if naming.HasOnlyMessages(v) {
		return outcomesText(t.Writes, "sent message") + " and " + outcomesText(t.Reads, "fetch request")
	}
	return outcomesText(t.Writes, "write") + prefixed(", ", acceptedMoves(t.Writes)) + " and " + outcomesText(t.Reads, "read")
}

// printTested writes a line each on operations, faults, leaders and overlaps.
func (p *printer) printTested(j *Judged, f *finding.Finding) {
	t := j.Verdict.Tested
	p.writeLabelled("tested", describeOperationCounts(j.Verdict)+prefixed(", in the topic ", t.Topic))
	p.writeLabelled("", harmlessFailuresText(t.Writes))
	p.printFaults(t)
	if t.Trouble != nil {
		p.writeLabelled("trouble", t.Trouble.Name+prefixed(": ", momentText(t)))
	}
	leader := ""
	if overlap := overlapOnPath(j.Verdict, f); overlap != "" {
		leader = counted(len(t.LeaderChanges), "change") + "; " + overlap
	} else if len(t.LeaderChanges) > 0 {
		leader = oldLeaders(t)
	}
	p.writeLabelled("leader", strings.Join(withoutEmpty(leader, j.untestedBesideFinding()), "; "))
}

// printFaults names the faults, and says why some had no effect.
func (p *printer) printFaults(t *verdicts.Tested) {
	p.writeLabelled("faults", effectiveFaults(t))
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
	if n := len(idle) - maxIdleFaults; n > 1 {
		idle = append(idle[:maxIdleFaults], fmt.Sprintf("and %d more like these", n))
	}
	for _, text := range idle {
		p.writeLabelled("", text)
	}
}

const (
	// labelWidth is the width of the labels at the end of the text on a run.
	labelWidth = len("report  ")
	// maxFaultsWithNodes is how many faults are named with their nodes. maxIdleFaults is how many
	// faults that had no effect are explained.
	maxFaultsWithNodes = 5
	maxIdleFaults      = 3
	// maxLogLines is how many lines of a log are shown.
	maxLogLines = 5
)

// outcomesText says how many operations there were, and how many did not succeed.
func outcomesText(o verdicts.Outcomes, what string) string {
	bad := withoutEmpty(ifAny(o.Failed, "failed"), ifAny(o.Unknown, "of unknown outcome"))
	return counted(o.OK+o.Failed+o.Unknown, what) + inBrackets(strings.Join(bad, ", "))
}

// effectiveFaults says how many faults took effect, and names them. It leaves out their nodes if
// they are many, or if the text about the trouble's trigger (see momentText) already names the nodes
// that matter.
func effectiveFaults(t *verdicts.Tested) string {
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
	if hits = namesWithCounts(hits); len(hits) > maxFaultsWithNodes || momentText(t) != "" {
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
