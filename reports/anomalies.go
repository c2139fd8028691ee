package reports

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/reports/internal/naming"
)

// anomalies lists what went wrong, each with the operations that prove it: the finding f, then how log
// and clients contradict each other, and then the others, the worst first.
func (p *printer) anomalies(j *Judged, f *finding.Finding) {
	all, left := j.chosenAnomalies(p.Verbose)
	for _, t := range withProofFirst(all, f) {
		p.anomaly(t.path, t.anomaly)
	}
	if left > 0 {
		fmt.Fprintf(p, "\nto see %s, add --verbose to stalemate check\n", counted(left, "more example"))
	}
}

// chosenAnomalies returns the anomalies of the log and of all paths to show, and how many are left out.
func (j *Judged) chosenAnomalies(verbose bool) (all []told, left int) {
	for _, path := range j.Paths() {
		shown := chosen(path.Verdict, path.Answer, verbose)
		left += len(path.Verdict.Anomalies) - len(shown)
		for i := range shown {
			all = append(all, told{path.PathVerdict, path.Answer, &shown[i]})
		}
	}
	worstFirst(all)
	all = slices.Concat(logAnomalies(j.Verdict, verbose), all)
	if !verbose {
		all = withoutRepeats(all, j.hasTogether())
	}
	return all, left
}

// withProofFirst puts the proof of a finding before some others. If it is not among them, it takes the place of the only
// one of its kind and path.
func withProofFirst(all []told, f *finding.Finding) []told {
	if f.Proof == nil {
		return all
	}
	first := proofOfFinding(f)
	isSame := func(t told) bool { return t.anomaly.Kind == f.Proof.Kind && SameOperations(t.anomaly, f.Proof) }
	isAlike := func(t told) bool { return t.path.Name == f.Path && t.anomaly.Kind == f.Proof.Kind }
	if i := slices.IndexFunc(all, isSame); i >= 0 {
		return slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	if i := slices.IndexFunc(all, isAlike); i >= 0 && !slices.ContainsFunc(all[i+1:], isAlike) {
		return slices.Concat([]told{first}, all[:i], all[i+1:])
	}
	return slices.Concat([]told{first}, all)
}

// proofOfFinding prepares the proof of a finding, which must have one, for printing.
func proofOfFinding(f *finding.Finding) told {
	counts := &checker.Verdict{AnomalyCounts: map[checker.Kind]int{f.Proof.Kind: f.Count}}
	t := told{PathVerdict{f.Path, counts}, checker.Holds, f.Proof}
	if f.Requirement != nil {
		t.answer = f.Requirement.Counts()
	}
	return t
}

// withoutRepeats keeps the first of all anomalies with the same proof, number and answer. It names the
// paths of the others too. If one of the paths is all of them together, it stands for the others, whatever
// their numbers.
func withoutRepeats(all []told, together bool) []told {
	var out []told
	first := map[string]int{}
	for _, t := range all {
		id := proofID(t.anomaly)
		if !together {
			id += fmt.Sprint(" of ", t.path.Verdict.AnomalyCounts[t.anomaly.Kind], t.answer)
		}
		if n, seen := first[id]; !seen {
			first[id] = len(out)
			out = append(out, t)
		} else if !together {
			out[n].path.Name += ", " + t.path.Name
		}
	}
	return out
}

// SameOperations reports whether two anomalies are proven by the same operations.
func SameOperations(a, b *checker.Anomaly) bool {
	return slices.EqualFunc(a.Witness, b.Witness, func(x, y checker.Witness) bool { return x.Index == y.Index })
}

// proofID returns the same text for anomalies with the same proof.
func proofID(a *checker.Anomaly) string {
	id := string(a.Kind)
	for i := range a.Witness {
		id += fmt.Sprint(" ", a.Witness[i].Index)
	}
	return id
}

// told is an anomaly of a path, together with the answer to the request about that
// path.
type told struct {
	path    PathVerdict
	answer  checker.Answer
	anomaly *checker.Anomaly
}

// worstFirst sorts anomalies of several paths: first where nodes diverged, whatever
// was promised, then what broke a promise, each with the worst kind first.
func worstFirst(all []told) {
	key := func(t told) []int {
		mild := 1
		if t.anomaly.Kind.Divergent() {
			mild = 0
		}
		return []int{mild, gravity(t.answer)}
	}
	slices.SortStableFunc(all, func(a, b told) int {
		return cmp.Or(slices.Compare(key(a), key(b)), a.anomaly.Kind.Graver(b.anomaly.Kind))
	})
}

func gravity(a checker.Answer) int {
	switch a {
	case checker.Violated:
		return 0
	case checker.Undecided:
		return 1
	}
	return 2
}

// chosen returns the anomalies to show. v.Anomalies has the worst kind first, and the
// worst of each kind first. If the promise held, one is enough to illustrate the
// verdict or the numbers: the worst of a divergence, otherwise a stale read if there
// was one. If not, the worst of each kind is shown, but kinds that every worse kind
// implies only if there is no worse one.
func chosen(v *checker.Verdict, answer checker.Answer, all bool) []checker.Anomaly {
	if all || len(v.Anomalies) == 0 {
		return v.Anomalies
	}
	if answer == checker.Holds {
		n := 0
		if v.Verdict != checker.ClassDivergent {
			isStale := func(a checker.Anomaly) bool { return a.Kind == checker.KindStale }
			n = max(0, slices.IndexFunc(v.Anomalies, isStale))
		}
		return v.Anomalies[n : n+1]
	}
	var out []checker.Anomaly
	seen := map[checker.Kind]bool{}
	for _, a := range v.Anomalies {
		if seen[a.Kind] || len(out) > 0 && (a.Kind == checker.KindStale || a.Kind == checker.KindNotLinearizable) {
			continue
		}
		seen[a.Kind] = true
		out = append(out, a)
	}
	return out
}

func (p *printer) anomaly(path PathVerdict, a *checker.Anomaly) {
	a = naming.Anomaly(p.named, a)
	p.anomalyTitle(path, a)
	p.wrap("  ", 2, whatHappened(a))
	p.causeAndProof(a)
}

func (p *printer) anomalyTitle(path PathVerdict, a *checker.Anomaly) {
	p.title(bold, strings.TrimSuffix(Wrap(heading(path, a), p.TextOptions), "\n"))
}

func (p *printer) causeAndProof(a *checker.Anomaly) {
	if a.Cause != "" {
		p.wrap("  cause: ", len("  cause: "), a.Cause)
	}
	p.WriteString(proof(a, p.TextOptions, "    "))
}

// titleInSentence returns the title of a kind, beginning in lower case.
func titleInSentence(kind checker.Kind) string {
	title := kind.Title()
	return strings.ToLower(title[:1]) + title[1:]
}

// heading names the path and the kind of an anomaly, in words and, if that differs, as in
// verdict.json.
func heading(path PathVerdict, a *checker.Anomaly) string {
	head := a.Kind.Title()
	if path.Name != "" {
		head = path.Name + ": " + titleInSentence(a.Kind)
	}
	var more []string
	if !strings.Contains(strings.ToLower(head), strings.ReplaceAll(string(a.Kind), "-", " ")) {
		more = append(more, string(a.Kind))
	}
	if n := path.Verdict.AnomalyCounts[a.Kind]; n > 1 {
		more = append(more, fmt.Sprintf("one of %d", n))
	}
	if len(more) > 0 {
		head += " (" + strings.Join(more, ", ") + ")"
	}
	return head
}

// WithoutTitle returns the text of an anomaly for a place below its title. It leaves out the title
// if the text begins with it.
func WithoutTitle(a *checker.Anomaly) string {
	title := a.Kind.Title() + ": "
	if n := len(title); len(a.Text) > n && strings.EqualFold(a.Text[:n], title) {
		return a.Text[n:]
	}
	return a.Text
}

// whatHappened describes an anomaly. For a cycle, the proof contains the rest.
func whatHappened(a *checker.Anomaly) string {
	switch {
	case len(a.Cycle) > 0:
		return BeforeSteps(a) + "."
	case a.DeadEnd != nil && a.Kind == checker.KindNotLinearizable: // other kinds say more by themselves
		return WithoutTitle(a) + ". " + a.DeadEnd.Ending
	}
	return WithoutTitle(a) + "."
}

// BeforeSteps returns the text of an anomaly for a place where the steps of its cycle follow. It has no final full stop.
func BeforeSteps(a *checker.Anomaly) string {
	claim := cmp.Or(a.Claim, strings.TrimSuffix(a.Kind.Text(), "."))
	return claim + ". No order is possible: each step must come before the next, and the last before the first"
}

// proof returns the steps of an anomaly and the operations that prove it: transactions as a list, all
// others as a table.
func proof(a *checker.Anomaly, o TextOptions, indent string) string {
	if len(a.Witness) > 0 && a.Witness[0].F == "txn" {
		return cycleSteps(a, o, indent) + transactions(a, o, indent)
	}
	shown := *a
	if n := len(a.Witness) - maxProof; n > 0 && !o.Verbose {
		shown.Witness = a.Witness[n:]
	}
	t := WitnessTable(o.named, &shown, maxKeyAndValueWidth)
	t.Indent = indent
	if width := cmp.Or(o.Width, defaultWidth); a.DeadEnd != nil && t.width() > width { // make room for the marks, or drop them
		t.Indent = indent[:len(indent)/2]
		t.fit(width, "")
	}
	text := cycleSteps(a, o, indent) + t.String()
	if n := len(a.Witness) - len(shown.Witness); n > 0 {
		text += fmt.Sprintf("%sand %d before them, which %s shows\n", indent, n, o.fullReport())
	}
	return text
}

// maxProof is how many operations of a proof are shown, unless all are asked for.
const maxProof = 20

// WitnessTable formats the operations of a proof in order of invocation: their
// position in the history, when they were called and returned, in seconds since the
// start, which client asked which node for what, and the version that the system
// returned. A key and a value together get width characters.
func WitnessTable(v *checker.Verdict, a *checker.Anomaly, width int) *Table {
	ops := a.Witness
	place := "event"
	if len(ops) > 0 {
		place = PlaceHeading(&ops[0])
	}
	t := NewTable(place, "called s", "returned s", "client", "node", "operation", "version", "")
	nodes := naming.ShortenNodes(v, ops, maxNodeWidth)
	ops, show := naming.ShortenOperations(ops, width)
	for _, op := range ops {
		version := ""
		if op.Version != nil {
			version = strconv.FormatInt(*op.Version, 10)
		}
		t.Row(PlaceCell(&op), secondsCell(op.CallMS), secondsCell(op.ReturnMS),
			op.ClientName(), nodes.Of(op.Node), Deed(&op, " -> ", show, nil), version, markInDeadEnd(&op, a.DeadEnd))
	}
	t.dropEmptyColumns()
	return t
}

// markInDeadEnd points at the operation that cannot be placed, and at the write that it missed. end may be nil.
func markInDeadEnd(op *checker.Witness, end *checker.DeadEnd) string {
	switch {
	case end == nil:
	case op.Index == end.Operation && end.Missed != nil:
		return "<- stale"
	case op.Index == end.Operation:
		return "<- wrong"
	case end.Missed != nil && op.Index == *end.Missed:
		return "<- missed"
	}
	return ""
}

// PlaceHeading says what PlaceCell returns for an operation: "line" or "event".
func PlaceHeading(op *checker.Witness) string {
	if op.Line > 0 {
		return "line"
	}
	return "event"
}

// PlaceCell returns where an operation stands: its line in the user's log, or else its position in the history.
func PlaceCell(op *checker.Witness) string {
	switch {
	case op.Line == 0:
		return strconv.Itoa(op.Index)
	case op.File != "":
		return fmt.Sprintf("%s:%d", filepath.Base(op.File), op.Line)
	}
	return strconv.Itoa(op.Line)
}

func secondsCell(ms *float64) string {
	if ms == nil {
		return "-"
	}
	return timetext.SecondsWithoutUnit(timetext.FromMS(*ms), 6)
}

// Deed returns what an operation did: write r1 57, read r1 -> 41, cas r1 41 -> 57.
// show formats values. If keys is not empty, the steps of a transaction for other keys are only
// counted.
func Deed(op *checker.Witness, arrow string, show func(histories.Value) string, keys map[histories.Value]bool) string {
	text := cmp.Or(op.Function, op.F)
	if op.Key != "" {
		text += " " + op.Key
	}
	switch first, second, pair := op.Value.AsPair(); {
	case op.Label != "":
		text = op.Label
	case op.F == "txn":
		text = steps(op, arrow, show, keys)
	case op.F == "read" && op.Outcome != "ok":
	case op.F == "read" || op.F == "dequeue" || op.F == "pop":
		text += arrow + cmp.Or(show(op.Value), `""`)
	case (op.F == "cas" || op.F == "add-and-get") && pair:
		text += " " + show(first) + arrow + show(second)
	case !op.Value.IsNil():
		text += " " + show(op.Value)
	}
	switch op.Outcome {
	case "fail":
		text += " (failed)"
	case "info":
		text += " (unknown)"
	}
	return text
}

// The limits of the table of a proof, in characters.
const (
	maxKeyAndValueWidth = 36
	maxNodeWidth        = 22
)
