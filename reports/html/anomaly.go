package html

import (
	"cmp"
	"html/template"
	"slices"
	"sort"
	"strconv"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/reports/internal/capital"
	"github.com/stalemate-io/stalemate/reports/internal/naming"
)

// anomaly is one anomaly of the verdict, prepared for display.
type anomaly struct {
	ID    string
	Kind  checker.Kind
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

	// ofFinding is set for the proof of the finding, and broken if the path breaks its promise.
	ofFinding, broken bool
	proof             *checker.Anomaly

	key        int32 // index into History.Keys, -1 if there is none
	operations []int32
	from, to   float64
	drawing    int
	page       []byte
}

// severe reports whether a kind contradicts one order of states.
func severe(k checker.Kind) bool { return k.Divergent() || k == checker.KindLost }

// newAnomalies returns the anomalies of every path, the worst first, with a picture
// of each.
func newAnomalies(in Input, line *checker.Timeline, c *clock) []*anomaly {
	var out []*anomaly
	for _, p := range pathsOf(in) {
		for n := range p.Verdict.Anomalies {
			a := newAnomaly(in, line, c, p.Name, &p.Verdict.Anomalies[n])
			a.Count = p.Verdict.AnomalyCounts[a.Kind]
			a.broken = p.Answer == checker.Violated
			out = append(out, a)
		}
	}
	if w := in.Verdict.WithLog; w != nil {
		for i := range w.Anomalies {
			a := newAnomaly(in, line, c, "", &w.Anomalies[i])
			a.Count, a.Severe, a.FromLog = w.AnomalyCounts[a.Kind], true, true
			out = append(out, a)
		}
	}
	if f := finding.Choose(in.Verdict, in.judged().Ruling); f.Proof != nil {
		n := slices.IndexFunc(out, func(a *anomaly) bool {
			return a.Kind == f.Proof.Kind && (a.Path == f.Path || a.FromLog) && reports.SameOperations(a.proof, f.Proof)
		})
		if n < 0 {
			n = len(out)
			out = append(out, newAnomaly(in, line, c, f.Path, f.Proof))
			out[n].Count = f.Count
		}
		out[n].ofFinding = true
	}
	slices.SortStableFunc(out, func(a, b *anomaly) int {
		return cmp.Compare(gravity(a), gravity(b))
	})
	for n, a := range out {
		a.ID = "anomaly-" + strconv.Itoa(n+1)
	}
	return out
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

// gravity returns the sort order of an anomaly: first the proof of the finding, then where nodes diverged,
// whatever was promised, and then what broke a promise.
func gravity(a *anomaly) int {
	if a.ofFinding {
		return -2
	}
	if a.FromLog {
		return -1
	}
	g := 0
	if !a.Severe {
		g += 2
	}
	if !a.broken {
		g++
	}
	return g
}

func newAnomaly(in Input, line *checker.Timeline, c *clock, path string, from *checker.Anomaly) *anomaly {
	proof := from
	from = naming.Anomaly(in.Verdict, from)
	a := &anomaly{
		Kind: from.Kind, Title: from.Kind.Title(), Path: path,
		Key: from.Key, Node: from.Node, Text: capital.UnlessName(reports.WithoutTitle(from), in.Verdict), Cause: from.Cause,
		Severe: severe(from.Kind), key: -1, drawing: -1, proof: proof,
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
		call, ret, over := c.span(op)
		if !over {
			ret = call
		}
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
