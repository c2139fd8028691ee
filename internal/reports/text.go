package reports

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Text writes the result as text: first in one sentence, then the incident, then the numbers of
// each read path, then the anomalies with the operations that prove them, then everything else.
func (j *Judged) Text(w io.Writer, o TextOptions) error {
	o.named = j.Verdict
	o.inGo = j.InGo
	p := newPrinter(o)
	found := j.findings()
	opening := j.openingOf(found)
	p.writeOpening(j, opening)
	switch {
	case j.Verdict.Election != nil:
		p.writeElection(j, &found.Finding)
	case o.Brief:
		p.writeBrief(j, &found.Finding)
		return p.flush(w) // further advice is about other findings
	default:
		p.details(j, &found)
	}
	for _, text := range opening.MoreAdvice {
		p.WriteByte('\n')
		p.wrap("what to do: ", len("what to do: "), text)
	}
	return p.flush(w)
}

// details writes all that follows the opening, unless the text is brief.
func (p *printer) details(j *Judged, found *finding.Result) {
	v := j.Verdict
	p.summary(j)
	if v.WithLog != nil {
		p.item("with its log", WithLogText(v))
	}
	p.numbers(j)
	p.writeEpisodes(j)
	p.writeQuotes(j.quotesOn(&found.Finding))
	p.writeFailovers(v)
	p.writeFaults(v)
	p.writeOutages(v)
	p.within(v)
	p.printParagraphs(withoutEmpty(prefixed("behind ", RecordsBehind(v))))
	p.convergence(v)
	p.elements(v)
	p.anomalies(j, found)
	p.labelled("input: ", v.Input)
	p.labelled("warning: ", warnings(v))
}

// Wrap breaks a text into lines.
func Wrap(text string, o TextOptions) string {
	p := newPrinter(o)
	p.wrap("", 0, text)
	return p.String()
}

// Line writes the result for a list of several: one line with the finding and the name, and below it what else the
// reader must know.
func (j *Judged) Line(w io.Writer, o TextOptions) error {
	p := newPrinter(o)
	opening := j.Opening()
	p.paint(labelColor(opening.Label), opening.Label)
	p.WriteString(": " + clean(opening.Finding) + "  [" + clean(j.nameWithTrouble()) + "]\n")
	p.writeReservations(j.listedRemarks(opening))
	if j.answer() == verdicts.Holds { // any other result follows in full
		p.wrap("  - input: ", 4, notableInput(j.Verdict)...)
	}
	return p.flush(w)
}

// listedRemarks returns what follows the finding in a list. No story follows there, so it also says how stale reads were.
func (j *Judged) listedRemarks(o Opening) []string {
	staleness := ""
	if final := j.Final(); final.Class == verdicts.ClassOrderedLag && j.decidingAdded() == nil && o.Incident != nil {
		staleness = reasonSentence(final.Reason, j.Verdict)
	}
	return withoutEmpty(o.NextStep, staleness, j.Caveats())
}

// listedWord is the class for a list, where it follows the result and must agree with it.
func (j *Judged) listedWord() string {
	switch {
	case j.decidedBy(verdicts.AboutOutages):
		return "outage"
	case j.Verdict.Election == nil && j.decidingAdded() != nil:
		return string(j.decidingAdded().About)
	}
	return j.ClassWord()
}

// Result returns the result of a check: PASS, FAIL or UNDECIDED.
func Result(a verdicts.Answer) string {
	switch a {
	case verdicts.Holds:
		return "PASS"
	case verdicts.Violated:
		return "FAIL"
	}
	return "UNDECIDED"
}

func answerWord(a verdicts.Answer) string {
	switch a {
	case verdicts.Holds:
		return "held"
	case verdicts.Violated:
		return "BROKEN"
	}
	return "undecided"
}

// ClassWord returns the name of a class in a readable form.
func ClassWord(c verdicts.Class) string {
	return grid.ClassWord(c)
}

// subjectOf returns what the model of a verdict is about.
func subjectOf(v *verdicts.Verdict) verdicts.Subject {
	model, _ := checker.ParseModel(v.Model) // an unknown model is taken for one of objects
	return model.Subject()
}

// breaksStrongerLevel reports whether the reason of a verdict is about a level that is broken, and not
// about stale reads or the order of single objects.
func breaksStrongerLevel(v *verdicts.Verdict) bool {
	switch {
	case len(v.WeakestBroken) == 0:
		return false
	case subjectOf(v) == verdicts.OfTransactions:
		return v.Class == verdicts.ClassDivergent || v.Levels[verdicts.Serializable] == verdicts.Violated
	}
	return subjectOf(v) == verdicts.OfMessages
}

// wordColor returns the colour of an answer or a class.
func wordColor(word string) string {
	switch word {
	case "PASS", "held", ClassWord(verdicts.ClassLinearizable):
		return green
	case "FAIL", Crashed, "BROKEN", tooStaleWord, ClassWord(verdicts.ClassDivergent):
		return red
	case "UNDECIDED", "undecided", notLinearizable, notClassified, ClassWord(verdicts.ClassOrderedLag):
		return yellow
	}
	return ""
}

// Ending repeats the first line of a result and what it left untested, for the end of a long text.
func (j *Judged) Ending(o TextOptions) string {
	p := newPrinter(o)
	opening := j.Opening()
	opening.Finding += prefixed("; ", untestedClause(j.Verdict))
	if u := j.Verdict.Unfinished; u != nil {
		opening.Finding += "; " + u.String()
	}
	p.firstLine(opening.Label, opening.Finding)
	return strings.TrimSuffix(p.String(), "\n")
}

// summary writes what the sentence leaves out.
func (p *printer) summary(j *Judged) {
	v := j.Verdict
	basis := &j.Ruling.DecidedOn(v).PathResult
	if paths := j.Paths(); !j.hasPaths() {
		basis = paths[0].Verdict
	}
	held := basis.StrongestHeld
	broken := basis.WeakestBroken
	if j.decidedBy(verdicts.AboutLog) && basis.Kept != verdicts.Violated { // the levels hold only for what clients saw
		held = nil
		broken = []verdicts.Level{j.Paths()[0].Required}
	}
	p.WriteByte('\n')
	p.item("history", j.nameWithTrouble())
	p.item("verdict", j.verdictText())
	p.item("reason", j.Final().Reason)
	p.item("strongest held", levelNames(held))
	p.item("weakest broken", levelNames(broken))
	p.item("checked", Checked(v))
	if v.Tested != nil {
		p.item("tested", Tested(v.Tested))
	}
	if v.Metadata != nil {
		p.item("copies", Metadata(v).Compared)
	}
	if len(v.Leaders) > 0 {
		p.item("leaders", Leaders(v))
	}
	if v.Lost != nil {
		bound := ""
		if v.LostAtLeast {
			bound = "at least "
		}
		p.item("lost writes", fmt.Sprintf("%s%d of %d acknowledged", bound, v.Lost.Writes, v.Lost.Acknowledged))
	}
	p.item("model", v.Model)
	if v.Engine != "" {
		p.item("engine", string(v.Engine)+prefixed(", ", Confirmed(v)))
	}
	if verified := j.verified(); verified != "" {
		p.item("proof", verified)
	}
}

// Checked counts the operations of a history.
func Checked(v *verdicts.Verdict) string {
	text := counted(v.Operations, "operation")
	if v.Reads > 0 && subjectOf(v) == verdicts.OfTransactions {
		text += fmt.Sprintf(", %d of them with reads", v.Reads)
	} else if v.Reads > 0 {
		text += fmt.Sprintf(", %d of them reads", v.Reads)
	}
	return text + prefixed(", ", ifAny(v.Unknown, "of unknown outcome"))
}

// item writes one named fact.
func (p *printer) item(name, text string) {
	const width = len("strongest held  ")
	p.wrap(name+strings.Repeat(" ", width-len(name)), width, text)
}

func levelNames(levels []verdicts.Level) string {
	if len(levels) == 0 {
		return "-"
	}
	names := xslices.ConvertAll(levels, func(l verdicts.Level) string { return string(l) })
	return strings.Join(names, ", ")
}

// PathVerdict is the verdict on one read path; the name is empty if the history has
// only one.
type PathVerdict struct {
	Name    string
	Verdict *verdicts.PathResult
}

// PathName returns the name of a path, also if it is the only one. If its reads have no name in
// common, it returns unnamed.
func PathName(p PathVerdict, unnamed string) string {
	if p.Name == "" && len(p.Verdict.ReadPaths) == 1 {
		return p.Verdict.ReadPaths[0]
	}
	return cmp.Or(p.Name, unnamed)
}

// Paths returns the verdicts of the paths by name, or the whole verdict alone.
func Paths(v *verdicts.HistoryResult) []PathVerdict {
	if len(v.Paths) == 0 {
		return []PathVerdict{{"", &v.PathResult}}
	}
	var out []PathVerdict
	for _, name := range slices.Sorted(maps.Keys(v.Paths)) {
		out = append(out, PathVerdict{name, v.Paths[name]})
	}
	return out
}

// warnings returns the warnings of a verdict and of its paths, each once. Paths share their writes,
// so they often give the same warning with another example. One example is enough.
func warnings(v *verdicts.Verdict) []string { return histories.Texts(warningNotes(v)) }

func warningNotes(v *verdicts.Verdict) []verdicts.Note {
	all := slices.Clone(v.Notes)
	topics := map[verdicts.Code]bool{}
	for _, path := range Paths(&v.HistoryResult) {
		for _, n := range path.Verdict.Notes {
			if !topics[n.Code] || n.Code == verdicts.CodeOther {
				all = append(all, n)
				topics[n.Code] = true
			}
		}
	}
	if v.Warns(verdicts.CodeMaybeLost) { // the opening has it
		all = slices.DeleteFunc(all, func(n verdicts.Note) bool { return n.Code == verdicts.CodeMaybeLost })
	}
	all = slices.DeleteFunc(all, func(n verdicts.Note) bool {
		return n.Code == verdicts.CodeAssumed || n.Code == verdicts.CodeDeposedController
	})
	return withoutRepeatedNotes(all)
}

// labelled writes an empty line, and then each text after a label. It writes nothing if there is no text.
func (p *printer) labelled(label string, texts []string) {
	if len(texts) > 0 {
		p.WriteByte('\n')
	}
	p.wrap(label, len(label), texts...)
}
