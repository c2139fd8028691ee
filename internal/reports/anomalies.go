package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// anomalies lists what went wrong, each with the operations that prove it.
func (p *printer) anomalies(j *Judged, found *finding.Result) {
	shown := found.Proofs
	if !p.Verbose {
		shown = j.examples(shown)
	}
	for i := range shown {
		p.anomaly(&shown[i])
	}
	if left := len(found.Proofs) - len(shown); left > 0 {
		fmt.Fprintf(p, "\nto see %s, add --verbose to stalemate check\n", counted(left, "more example"))
	}
}

// examples returns the first of some proofs on each path, and then one of each further kind that diverges or breaks a
// requirement. It leaves out the kinds that every worse kind implies, and a proof that another path had too.
func (j *Judged) examples(proofs []finding.Finding) (shown []finding.Finding) {
	for n, f := range proofs {
		kind := f.Proof.Kind
		addsKind := (f.Kind >= finding.Divergence || j.Ruling.Breaks(f.Path, kind)) && kind != verdicts.KindStale && kind != verdicts.KindNotLinearizable
		isCovered := slices.ContainsFunc(proofs[:n], func(other finding.Finding) bool {
			isSame := other.Proof.Kind == kind && SameOperations(other.Proof, f.Proof)
			return isSame || (other.Path == f.Path && (other.Proof.Kind == kind || !addsKind))
		})
		if !isCovered {
			shown = append(shown, f)
		}
	}
	return shown
}

// SameOperations reports whether two anomalies are proven by the same operations.
func SameOperations(a, b *verdicts.Anomaly) bool {
	return slices.EqualFunc(a.Witness, b.Witness, func(x, y verdicts.Witness) bool { return x.Index == y.Index })
}

func (p *printer) anomaly(f *finding.Finding) {
	a := naming.Anomaly(p.named, f.Proof)
	p.anomalyTitle(f)
	p.wrap("  ", 2, whatHappened(a))
	p.causeAndProof(a)
}

func (p *printer) anomalyTitle(f *finding.Finding) {
	p.title(bold, strings.TrimSuffix(Wrap(heading(f, p.named), p.TextOptions), "\n"))
}

func (p *printer) causeAndProof(a *verdicts.Anomaly) {
	if a.Cause != "" {
		p.wrap("  cause: ", len("  cause: "), a.Cause)
	}
	p.WriteString(proof(a, p.TextOptions, "    "))
}

// titleInSentence returns the title of a kind, beginning in lower case.
func titleInSentence(kind verdicts.Kind) string { return lowerFirst(kind.Title()) }

func lowerFirst(title string) string { return strings.ToLower(title[:1]) + title[1:] }

// titleOf returns the title of a finding's proof. An element that vanished at one node is not called gone, since other
// nodes may have it. v may be nil.
func titleOf(f *finding.Finding, v *verdicts.Verdict) string {
	isUnprovenLoss := f.Proof.Kind == verdicts.KindLost && f.Kind != finding.Loss
	if isUnprovenLoss && v != nil && subjectOf(v) == verdicts.OfObjects {
		return "A read lacked a write that was there before"
	}
	if f.Proof.Kind == verdicts.KindLostWrite && v != nil && v.Model == checker.Log.String() { // the log may still have it
		return "An acknowledged message was not delivered"
	}
	return f.Proof.Kind.Title()
}

// heading names the path and the kind of an anomaly, in words and, if that differs, as in
// verdict.json.
func heading(f *finding.Finding, v *verdicts.Verdict) string {
	a := f.Proof
	head := titleOf(f, v)
	if f.Path != "" && f.Kind != finding.Loss && !isAboutWrites(a) { // every path has the same writes
		head = f.Path + ": " + lowerFirst(head)
	}
	var more []string
	if !strings.Contains(strings.ToLower(head), strings.ReplaceAll(string(a.Kind), "-", " ")) {
		more = append(more, string(a.Kind))
	}
	if f.Count > 1 && a.Kind != verdicts.KindLost { // that also counts what only one node lacks
		more = append(more, fmt.Sprintf("one of %d", f.Count))
	}
	return head + inBrackets(strings.Join(more, ", "))
}

// WithoutTitle returns the text of an anomaly for a place below its title. It leaves out the title
// if the text begins with it.
func WithoutTitle(a *verdicts.Anomaly) string {
	title := a.Kind.Title() + ": "
	if n := len(title); len(a.Text) > n && strings.EqualFold(a.Text[:n], title) {
		return a.Text[n:]
	}
	return a.Text
}

// whatHappened describes an anomaly. For a cycle, the proof contains the rest.
func whatHappened(a *verdicts.Anomaly) string {
	switch {
	case len(a.Cycle) > 0:
		return BeforeSteps(a) + "."
	case a.DeadEnd != nil && a.Kind == verdicts.KindNotLinearizable: // other kinds say more by themselves
		return WithoutTitle(a) + ". " + a.DeadEnd.Ending
	}
	return WithoutTitle(a) + "."
}

// BeforeSteps returns the text of an anomaly for a place where the steps of its cycle follow. It has no final full stop.
func BeforeSteps(a *verdicts.Anomaly) string {
	claim := cmp.Or(a.Claim, strings.TrimSuffix(a.Kind.Text(), "."))
	return claim + ". No order is possible: each step must come before the next, and the last before the first"
}

// proof returns the steps of an anomaly and the operations that prove it: transactions as a list, all
// others as a table.
func proof(a *verdicts.Anomaly, o TextOptions, indent string) string {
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
func WitnessTable(v *verdicts.Verdict, a *verdicts.Anomaly, width int) *Table {
	ops := a.Witness
	place := "event"
	version := "version"
	if len(ops) > 0 {
		version = naming.Version(v, ops[0].Key)
		place = PlaceHeading(&ops[0])
	}
	t := NewTable(place, "called s", "returned s", "client", "node", "operation", version, "")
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
func markInDeadEnd(op *verdicts.Witness, end *verdicts.DeadEnd) string {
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
func PlaceHeading(op *verdicts.Witness) string {
	if op.Line > 0 {
		return "line"
	}
	return "event"
}

// PlaceCell returns where an operation stands: its line in the user's log, or else its position in the history.
func PlaceCell(op *verdicts.Witness) string {
	if op.Line == 0 {
		return strconv.Itoa(op.Index)
	}
	return words.LineOfLog(op.File, op.Line)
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
func Deed(op *verdicts.Witness, arrow string, show func(histories.Value) string, keys map[histories.Value]bool) string {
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
