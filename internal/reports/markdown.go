package reports

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// MaxMarkdown is the maximum size of a job summary: GitHub drops a step's whole
// summary beyond 1 MiB. Some space is left for the output of other steps.
const MaxMarkdown = 1<<20 - 1<<16

// Markdown writes a job summary. For one history, that is a screen with the headline, the story, the proof and the next
// command, and the rest is folded away. Several histories get a table, and a folded section each unless they plainly
// passed. What does not fit into MaxMarkdown is left out, and the summary says how much that is.
func Markdown(w io.Writer, all []Judged) error {
	m := &markdown{room: MaxMarkdown - roomForEnd}
	if len(all) == 1 {
		m.judged(&all[0])
	} else if len(all) > 1 {
		m.overview(all)
		m.foldedSections(all)
	}
	return m.write(w, "parts", "`verdict.json` and `report.html` contain everything.")
}

func (m *markdown) foldedSections(all []Judged) {
	for i := range all {
		j := &all[i]
		isPlainPass := j.answer() == verdicts.Holds && !j.ToleratedFinding() && outageClause(j.Verdict) == ""
		if !isPlainPass {
			m.foldParts(j.result()+": "+j.Name, func() { m.judged(j) })
		}
	}
}

// overview is a table with a row for each of several histories.
func (m *markdown) overview(all []Judged) {
	counts, alike := map[string]int{}, map[string]int{}
	for i := range all {
		counts[all[i].result()]++
		alike[subject(&all[i])]++
	}
	var said []string
	for _, word := range []string{"PASS", "FAIL", "UNDECIDED", "ERROR"} {
		if counts[word] > 0 {
			said = append(said, fmt.Sprintf("%d %s", counts[word], word))
		}
	}
	m.part(fmt.Sprintf("## stalemate: %s\n\n| result | finding | history | verdict |\n|---|---|---|---|\n", strings.Join(said, ", ")))
	for i := range all {
		j := &all[i]
		name := subject(j)
		if alike[name] > 1 && name != j.Name {
			name += " (" + j.Name + ")"
		}
		if j.Err != nil {
			m.part(fmt.Sprintf("| **ERROR** | %s | %s | |\n", inline(j.Err.Error()), inline(name)))
			continue
		}
		o := j.Opening()
		finding := joinSentences(sentenceEnd(o.Finding), joinSentences(j.listedRemarks(o)...))
		m.part(fmt.Sprintf("| %s | %s | %s | %s |\n", strong(o.Label), inline(finding), inline(name), inline(j.listedWord())))
	}
	m.part("\n")
}

// subject says what was judged: the system of a run with its trouble or faults, or else the name of a history.
func subject(j *Judged) string {
	if j.System == "" {
		return j.nameWithTrouble()
	}
	name := j.title()
	if j.Verdict == nil || j.Verdict.Tested == nil {
		return name
	}
	if note := troubleNote(j.Verdict); note != "" {
		return name + note
	}
	faults := xslices.ConvertAll(j.Verdict.Tested.Faults, func(f verdicts.TestedFault) string { return f.Name })
	switch faults = unique(faults); {
	case len(faults) == 0:
		return name + " without faults"
	case len(faults) > maxFaultsWithNodes:
		return fmt.Sprintf("%s under %d kinds of faults", name, len(faults))
	}
	slices.Sort(faults)
	return name + " under " + strings.Join(faults, ", ")
}

// judged is the section of one history.
func (m *markdown) judged(j *Judged) {
	if j.Err != nil {
		m.part(fmt.Sprintf("## %s: %s\n\n%s\n\n", j.result(), inline(subject(j)), inline(j.Err.Error())))
		return
	}
	found := j.findings()
	o := j.openingOf(found)
	whyPriority := useful
	if found.Kind == finding.Loss { // it explains only the stale reads of the story
		whyPriority = folded
	}
	scopePriority := useful
	if j.answer() == verdicts.Holds { // what was tested matters most for a pass
		scopePriority = essential
	}
	m.oneScreen(
		section{always, func(m *markdown) { m.part("## " + inline(o.FirstLine()) + "\n\n") }},
		section{essential, func(m *markdown) { m.paragraphs(joinSentences(o.NextStep, o.Advice)) }},
		section{important, func(m *markdown) { m.labelled("- ", o.Reservations) }},
		section{essential, func(m *markdown) { m.story(j.Verdict, o) }},
		section{folded, func(m *markdown) { m.copies(o.Incident) }},
		section{important, func(m *markdown) { m.trouble(j.Verdict.Tested) }},
		section{whyPriority, func(m *markdown) { m.paragraphs(o.Why) }},
		section{essential, func(m *markdown) { m.mainProof(j, &found.Finding, o) }},
		section{essential, func(m *markdown) { m.metadataDifferences(j.Verdict) }},
		section{important, func(m *markdown) { m.paragraphs(o.Assumed) }},
		section{important, func(m *markdown) { m.labelled("Also, ", xslices.ConvertAll(o.OtherFindings, sentenceEnd)) }},
		section{scopePriority, func(m *markdown) { m.paragraphs("Checked " + subject(j) + ". " + o.Scope) }},
		section{useful, func(m *markdown) { m.labelled("> warning: ", histories.Texts(j.WarningsAfterOpening())) }},
		section{folded, func(m *markdown) { m.details(j, &found, o) }},
		section{always, func(m *markdown) { m.command("To check it again: ", j.Again) }},
	)
}

func (m *markdown) story(v *verdicts.Verdict, o Opening) {
	m.paragraphs(fatalText(v))
	for _, step := range o.story() {
		if step.When == "" {
			m.paragraphs(step.Text)
		} else {
			m.part("- **" + inline(step.When) + ":** " + inline(step.Text) + "\n\n")
		}
	}
}

// trouble writes the evidence that the faults of a trouble hit their moment.
func (m *markdown) trouble(t *verdicts.Tested) {
	if t != nil && t.Trouble != nil && momentText(t) != "" {
		m.paragraphs(sentenceEnd("Trouble " + t.Trouble.Name + ": " + momentText(t)))
	}
}

func (m *markdown) copies(incident *verdicts.Incident) {
	if incident != nil && incident.Copies != nil {
		m.writeCopies(&incident.Episode)
	}
}

// mainProof writes the operations that prove the finding. If that has no story, the proof is also told in words.
func (m *markdown) mainProof(j *Judged, f *finding.Finding, o Opening) {
	if f.Proof == nil {
		return
	}
	a := naming.Anomaly(j.Verdict, f.Proof)
	text := sentenceEnd(heading(f, j.Verdict))
	if o.story() == nil {
		text = heading(f, j.Verdict) + ": " + whatHappened(a)
	}
	m.part(inline(text) + "\n\n" + fenced(proof(a, TextOptions{Width: 100, named: j.Verdict}, "")))
}

// details writes the figures, the requirements, what was tested, and the further proofs.
func (m *markdown) details(j *Judged, found *finding.Result, o Opening) {
	if j.Verdict.Election == nil {
		m.paths(j)
	}
	m.requirements(j.Ruling)
	m.writeQuotes(j.quotesOn(&found.Finding))
	m.events(j)
	if w := j.Verdict.WithLog; w != nil {
		m.part("With the system's own log: " + inline(ClassWord(w.Class)+"; "+Settled(w)) + ".\n\n")
	}
	m.anomalies(j, found)
	m.labelled("> input: ", briefInput(j.Verdict, TextOptions{}))
	m.labelled("What to do: ", o.MoreAdvice)
}

// command writes a command after a label, unless it is empty.
func (m *markdown) command(label, command string) {
	if command != "" {
		m.part(label + code(command) + "\n\n")
	}
}

func (m *markdown) paragraphs(texts ...string) {
	for _, text := range withoutEmpty(texts...) {
		m.part(inline(text) + "\n\n")
	}
}

// labelled writes each text as a paragraph that begins with a label, which is Markdown.
func (m *markdown) labelled(label string, texts []string) {
	for _, text := range texts {
		m.part(label + inline(text) + "\n\n")
	}
}

// paths is the table of read paths, as in the text.
func (m *markdown) paths(j *Judged) {
	v := j.Verdict
	m.table(j.PathTable())
	if !j.hasPaths() && v.StaleReads > 0 && len(v.Nodes) > 1 {
		m.table(NodeTable(v, &v.PathResult))
	}
}

// events writes the episodes, the leaders and what was tested.
func (m *markdown) events(j *Judged) {
	v := j.Verdict
	line := func(label, text string) {
		if text != "" {
			m.part(label + inline(text) + ".\n\n")
		}
	}
	if len(v.Episodes) > 1 && v.Election == nil { // the first sentence has the worst
		caption, episodes := j.episodeTable(maxEpisodeRows)
		line("The ", caption)
		m.table(episodes)
	}
	if v.Tested == nil || len(v.Tested.LeaderChanges) == 0 {
		line("Leaders: ", Leaders(v))
	}
	if failovers := FailoverTable(v, maxFailoverRows); failovers.Len() > 0 {
		line("The ", FailoverCaption(v))
		m.table(failovers)
		m.paragraphs(FailoverNotes(v)...)
	}
	line("Copies: ", Metadata(v).Compared)
	line("Behind ", RecordsBehind(v))
	line("Linearizability: ", Confirmed(v))
	line("Proof: ", j.verified())
	isOfLocks := v.Election != nil && v.Election.OfLocks // a free lock is no outage
	if len(v.Outages) > 0 && !isOfLocks {
		line("The ", outageCaption(v))
		m.table(OutageTable(v, maxOutageRows))
	}
	if v.Tested != nil {
		m.table(FaultTable(v.Tested, maxFaults))
		for _, n := range v.Tested.NotRestarted {
			m.fold(n.String(), logCaption(n), n.Log+"\n")
		}
	}
}

func (m *markdown) table(t *Table) { m.part(t.Markdown()) }

// Markdown returns the table in Markdown, or nothing if it has no rows.
func (t *Table) Markdown() string {
	return markdownTable(xslices.ConvertAll(t.rows, func(row []string) []string { return xslices.ConvertAll(row, strong) }))
}

// markdownTable lays out cells that are already Markdown, beginning with the heads. It returns "" if there are only heads.
func markdownTable(rows [][]string) string {
	if len(rows) < 2 {
		return ""
	}
	lines := xslices.ConvertAll(rows, markdownRow)
	return lines[0] + strings.Repeat("|---", len(rows[0])) + "|\n" + strings.Join(lines[1:], "") + "\n"
}

func markdownRow(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

// requirements is the table of all that was required, if that is more than the promises.
func (m *markdown) requirements(r *policy.Ruling) {
	if !ListsRequirements(r) {
		return
	}
	m.part("Required" + prefixed(" by the policy ", inline(r.Policy)) + ":\n\n")
	m.table(RequirementTable(r))
	m.labelled("> ", RulingNotes(r))
}

// anomalies tells the proof of the main finding in words. It adds the proofs that break a requirement or show a
// divergence, each collapsed with its operations inside.
func (m *markdown) anomalies(j *Judged, found *finding.Result) {
	for _, f := range j.examples(found.Proofs) {
		breaks := slices.ContainsFunc(j.Ruling.Findings, func(r policy.Finding) bool { return r.Counts() == verdicts.Violated && f.Shows(&r, j.Ruling) })
		isExcused := j.Ruling.Excuses(f.Path, f.Proof.Kind) != ""
		isMain := finding.ProofID(f.Proof) == finding.ProofID(found.Proof)
		matters := breaks || isExcused || f.Kind >= finding.Divergence
		if !isMain && !matters {
			continue
		}
		head := heading(&f, j.Verdict)
		if !breaks && j.answer() != verdicts.Undecided {
			head += ", allowed"
		}
		a := naming.Anomaly(j.Verdict, f.Proof)
		text := whatHappened(a) + sentenceEnd(prefixed(" Cause: ", a.Cause))
		if isMain { // mainProof has its operations
			m.paragraphs(head + ": " + text)
			continue
		}
		m.fold(head, text, proof(a, TextOptions{Width: 100, named: j.Verdict}, ""))
	}
}

// strong prints the words of answers in bold, so that they are easy to find in a
// table.
func strong(cell string) string {
	switch cell {
	case "BROKEN", tooStaleWord, "undecided", "FAIL", Crashed, "UNDECIDED":
		return "**" + cell + "**"
	}
	return inline(cell)
}

// maxInline is the maximum length of a text that is shown, in runes: names and values
// may be of any length.
const maxInline = 2000

// inline escapes text so that it is plain text everywhere in a summary: within a
// sentence, a table's cell, a heading, HTML. What Markdown or HTML could interpret as
// markup becomes a character reference, which neither interprets, and so does what
// GitHub turns into links (@name, #1, www.).
func inline(s string) string {
	if long := maxInline * utf8.UTFMax; len(s) > long {
		s = s[:long] // more than is shown, and fast
	}
	s = clean(s)
	if runes := []rune(s); len(runes) > maxInline {
		s = string(runes[:maxInline-3]) + "..."
	}
	var b strings.Builder
	for n, r := range s {
		if mayBeMarkup(s, n, r) {
			fmt.Fprintf(&b, "&#%d;", r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// mayBeMarkup reports whether the character r, at the offset n of s, could format the text or turn it into a link.
func mayBeMarkup(s string, n int, r rune) bool {
	endsScheme := r == ':' && strings.HasPrefix(s[n:], "://")
	followsWWW := r == '.' && strings.HasSuffix(strings.ToLower(s[:n]), "www")
	beginsBlock := n == 0 && len(s) > 1 && strings.ContainsRune("+-:=", r)
	beginsLink := endsScheme || followsWWW
	return beginsLink || beginsBlock || strings.ContainsRune("\\`*_{}[]<>#|~@&$!^\"'", r)
}

// code writes text as code. Markdown still interprets markup within the element, so
// its text is escaped as everywhere.
func code(s string) string { return "<code>" + inline(s) + "</code>" }

func unique(all []string) []string {
	var out []string
	seen := map[string]bool{}
	for _, s := range all {
		if !seen[s] {
			out = append(out, s)
		}
		seen[s] = true
	}
	return out
}
