package html

import (
	"html/template"
	"slices"
	"sort"
	"strconv"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/internal/capital"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// anomaly is one anomaly of the verdict, prepared for display.
type anomaly struct {
	ID    string
	Kind  verdicts.Kind
	Title string
	Path  string
	// Count is how many of its kind the path has.
	Count   int
	Key     string
	Node    string
	Text    string
	Cause   string
	FromLog bool       // the system's own log contradicts the clients
	Severe  bool       // contradicts one order, or more than its promise allows
	Rows    [][]string // the operations, after the heads
	Lanes   template.HTML
	// Pictured is true if the page's picture shows it, HasDrawing if porcupine drew the
	// witness.
	Pictured, HasDrawing bool

	key        int32 // index into History.Keys, -1 if there is none
	operations []int32
	from, to   float64
	drawing    int
	page       []byte
}

// newAnomalies returns the anomalies of every path with a picture of each, beginning with the proof of the finding.
func newAnomalies(in Input, line *checker.Timeline, c *clock) (all []*anomaly) {
	for n, f := range finding.Choose(in.Verdict, in.judged().Ruling).Proofs {
		a := newAnomaly(in, line, c, f.Path, f.Proof)
		a.ID = "anomaly-" + strconv.Itoa(n+1)
		a.Count = f.Count
		a.FromLog = f.Proof.Kind.OfLog()
		all = append(all, a)
	}
	return all
}

// byCause groups anomalies of the same kind and cause, in the order of the first of each.
func byCause(all []*anomaly) (causes [][]*anomaly) {
	for _, a := range all {
		at := slices.IndexFunc(causes, func(alike []*anomaly) bool { return alike[0].Kind == a.Kind && alike[0].Cause == a.Cause })
		if at < 0 {
			at, causes = len(causes), append(causes, nil)
		}
		causes[at] = append(causes[at], a)
	}
	return causes
}

func newAnomaly(in Input, line *checker.Timeline, c *clock, path string, from *verdicts.Anomaly) *anomaly {
	proof := from
	from = naming.Anomaly(in.Verdict, from)
	a := &anomaly{
		Kind: from.Kind, Title: from.Kind.Title(), Path: path,
		Key: from.Key, Node: from.Node, Text: capital.UnlessName(reports.WithoutTitle(from), in.Verdict), Cause: from.Cause,
		Severe: from.Kind.Divergent() || from.Kind == verdicts.KindLost || from.Kind.OfLog(), key: -1, drawing: -1,
	}
	a.Rows = reports.WitnessTable(in.Verdict, from, maxText).Rows()
	for _, w := range from.Witness {
		if at, ok := operationAt(in.History, int32(w.Index)); ok {
			a.operations = append(a.operations, at)
		}
	}
	if len(from.Cycle) > 0 {
		a.Text = capital.UnlessName(reports.BeforeSteps(from), in.Verdict)
	}
	a.locate(in.History, c)
	a.Lanes = template.HTML(drawProof(from.Text, in.Verdict, proof, line, c)) // it escapes its texts
	if page, err := checker.Visualize(in.History, in.Options, a.operations); err == nil {
		a.page, a.HasDrawing = page, true
	}
	return a
}

// operationAt returns the operation that was invoked at a position.
func operationAt(h *histories.History, position int32) (int32, bool) {
	n := sort.Search(len(h.Operations), func(i int) bool { return h.Operations[i].Invoked >= position })
	return int32(n), n < len(h.Operations) && h.Operations[n].Invoked == position
}

// locate finds the anomaly's position in the picture.
func (a *anomaly) locate(h *histories.History, c *clock) {
	for n, i := range a.operations {
		op := &h.Operations[i]
		call, _, _ := c.span(op)
		ret := c.endOf(op)
		if n == 0 {
			a.key, a.from, a.to = op.Key, call, ret
			continue
		}
		a.from, a.to = min(a.from, call), max(a.to, ret)
		if op.Key != a.key {
			a.key = -1 // it is about several keys
		}
	}
}
