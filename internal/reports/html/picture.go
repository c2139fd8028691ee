package html

import (
	"regexp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// picture packs the data that the script draws.
type picture struct {
	in   Input
	line *checker.Timeline
	*clock
	chosen []int32         // operations that the page contains
	place  map[int32]int32 // index of an operation in chosen
	values map[histories.Datum]int32
	texts  []string
	// witnesses are the operations that are part of a proof.
	witnesses map[int32]bool
}

// newPicture chooses the operations; those of the anomalies' witnesses are always
// included.
func newPicture(in Input, line *checker.Timeline, clock *clock, anomalies []*anomaly, limit int) *picture {
	witnesses := make(map[int32]bool)
	for _, a := range anomalies {
		for _, i := range a.operations {
			witnesses[i] = true
		}
	}
	p := &picture{in: in, line: line, clock: clock, witnesses: witnesses, values: make(map[histories.Datum]int32)}
	p.chosen = thin(in.History, line, witnesses, limit)
	p.place = make(map[int32]int32, len(p.chosen))
	for n, i := range p.chosen {
		p.place[i] = int32(n)
	}
	return p
}

// maxText is the maximum length of a value in the page, in characters.
const maxText = 120

// shownResult returns the result of a read. If the source has its own label for the operation, the value is only a
// number that stands for it, so the label is shown.
func shownResult(h *histories.History, op *histories.Operation) histories.Value {
	value := h.Data.Unpack(op.Result)
	if label := h.OriginOf(op).Label; label != "" && !value.IsNil() {
		return histories.String(label)
	}
	return value
}

// value returns the index in p.texts of the text for d. If d is new, it adds the text of shown.
func (p *picture) value(d histories.Datum, shown histories.Value) int32 {
	return intern(p.values, d, &p.texts, shown.Display)
}

// The flags of an operation, bit by bit, as the script reads them.
const (
	flagStale  = 1 << iota // a read that missed a newer state
	flagBroken             // contradicts one order
	flagInProof
)

// pack returns the text that the page contains.
func (p *picture) pack(anomalies []*anomaly) (string, error) {
	h := p.in.History
	c := &columns{}
	p.operations(c)
	p.orders(c)
	keys := p.keyTexts()
	names := p.nameOperations(c, keys)
	pages := drawings(anomalies)
	values := p.valueTexts()
	header := map[string]any{
		"timed": p.timed, "end": p.end, "total": len(h.Operations), "count": len(p.chosen),
		"names": names, "axisUnit": p.unitName, "nodes": h.Nodes, "paths": h.Paths, "keys": keys,
		"nameLabels": canvasLabels(slices.Concat(h.Nodes, h.Paths, keys), nameWidths), "valueLabels": canvasLabels(values, valueWidths),
		"values": values, "faults": p.faults(), "terms": p.termBands(), "anomalies": p.anomalies(anomalies),
		"leaders": leaders(p.texts), "pathOrder": pathOrder(p.in), "broken": p.broken(),
		"episodes": p.episodeMarks(), "leaderChanges": p.leaderChanges(), "began": p.began(),
		"drawingHead": pages.head, "drawingTail": pages.tail, "drawings": pages.middles,
	}
	return c.pack(header)
}

// began returns when the history began, in milliseconds since 1970, or 0 if that is not known.
func (p *picture) began() int64 {
	if p.in.Info == nil || p.in.Info.HistoryBegan.IsZero() {
		return 0
	}
	return p.in.Info.HistoryBegan.UnixMilli()
}

func (p *picture) operations(c *columns) {
	h, n := p.in.History, len(p.chosen)
	call, took, lag, version := make([]float64, n), make([]float64, n), make([]float64, n), make([]float64, n)
	index, key := make([]int32, n), make([]int32, n)
	result, place, behind, missed := make([]int32, n), make([]int32, n), make([]int32, n), make([]int32, n)
	node, path := make([]uint16, n), make([]uint16, n)
	f, outcome, flags := make([]uint8, n), make([]uint8, n), make([]uint8, n)
	last := 0.0
	for k, i := range p.chosen {
		op, seen := &h.Operations[i], &p.line.Seen[i]
		at, ret, over := p.span(op)
		call[k], took[k], last = at-last, -1, at
		if over {
			took[k] = ret - at
		}
		lag[k] = float64(seen.Lag)
		if seen.Lag > 0 {
			lag[k] /= 1000
		}
		index[k], key[k] = op.Invoked, op.Key
		if op.F == histories.Read {
			result[k] = p.value(op.Result, shownResult(h, op))
		}
		version[k], place[k], behind[k], missed[k] = float64(op.Version), seen.Place, seen.Behind, -1
		if seen.Missed != checker.NoPlace {
			flags[k] |= flagStale
			if m, ok := p.place[seen.Missed]; ok {
				missed[k] = m
			}
		}
		if p.line.Broken[i] != "" {
			flags[k] |= flagBroken
		}
		if p.witnesses[i] {
			flags[k] |= flagInProof
		}
		node[k], path[k] = uint16(op.Node), uint16(op.Path)
		f[k], outcome[k] = uint8(op.F), uint8(op.Outcome)
	}
	add(c, "call", call)
	add(c, "took", took)
	add(c, "lag", lag)
	add(c, "version", version)
	add(c, "index", index)
	add(c, "key", key)
	add(c, "result", result)
	add(c, "place", place)
	add(c, "behind", behind)
	add(c, "missed", missed)
	add(c, "node", node)
	add(c, "path", path)
	add(c, "f", f)
	add(c, "outcome", outcome)
	add(c, "flags", flags)
}

// orders packs the true order: for each key its states, each with the time from which
// on it certainly applied.
func (p *picture) orders(c *columns) {
	h := p.in.History
	var key, value, write []int32
	var at, version []float64
	for k, order := range p.line.Orders {
		for n, s := range order.States {
			since := -1.0
			switch {
			case n == 0:
				since = 0
			case s.Known != checker.NoPlace:
				_, since, _ = p.span(&h.Operations[s.Known])
			}
			if since < 0 {
				continue // never known, so there is no time from which to draw it
			}
			writer := int32(-1)
			if at, ok := p.place[s.Write]; ok {
				writer = at
			}
			key, value, write = append(key, int32(k)), append(value, p.value(s.Value, p.in.History.Data.Unpack(s.Value))), append(write, writer)
			at, version = append(at, since), append(version, float64(s.Version))
		}
	}
	add(c, "stateAt", at)
	add(c, "stateVersion", version)
	add(c, "stateKey", key)
	add(c, "stateValue", value)
	add(c, "stateOp", write)
}

// broken returns the kinds of anomalies that operations are part of, by index in
// chosen.
func (p *picture) broken() map[int32]string {
	out := make(map[int32]string, len(p.line.Broken))
	for i, kind := range p.line.Broken {
		if k, ok := p.place[i]; ok {
			out[k] = string(kind)
		}
	}
	return out
}

// faultBand is a fault in the form that the script draws.
type faultBand struct {
	Name    string   `json:"name"`
	Text    string   `json:"text"`
	Targets []string `json:"targets"`
	From    float64  `json:"from"`
	To      float64  `json:"to"`
}

func (p *picture) faults() []faultBand {
	out := []faultBand{}
	for _, f := range p.line.Faults {
		from, to := p.window(&f)
		out = append(out, faultBand{f.Name, f.Text, f.Targets, from, to})
	}
	return out
}

// mark is an anomaly in the form that the script draws.
type mark struct {
	ID         string  `json:"id"`
	Kind       string  `json:"kind"`
	Path       int     `json:"path"` // -1 for every path
	Key        int32   `json:"key"`
	Node       string  `json:"node"`
	From       float64 `json:"from"`
	To         float64 `json:"to"`
	Operations []int32 `json:"operations"`
	Drawing    int     `json:"drawing"` // -1 if there is none
}

func (p *picture) anomalies(list []*anomaly) []mark {
	out := []mark{}
	for _, a := range list {
		m := mark{ID: a.ID, Kind: string(a.Kind), Path: p.pathIndex(a.Path), Key: a.key, Node: a.Node, From: a.from, To: a.to, Drawing: a.drawing, Operations: []int32{}}
		for _, i := range a.operations {
			if k, ok := p.place[i]; ok {
				m.Operations = append(m.Operations, k)
			}
		}
		out = append(out, m)
	}
	return out
}

// valueTexts returns the values that the operations and the orders refer to by number.
func (p *picture) valueTexts() []string {
	labels := shorten.Among(p.texts, maxText)
	out := make([]string, len(p.texts))
	for i, text := range p.texts {
		out[i] = labels.Of(text)
	}
	return out
}

func (p *picture) keyTexts() []string {
	h := p.h
	out := make([]string, len(h.Keys))
	for i, k := range h.Keys {
		if !k.IsNil() {
			out[i] = naming.Key(p.in.Verdict, h.KeyLabel(k))
		}
	}
	return out
}

var leaderText = regexp.MustCompile(`^[^/\s]{1,63}/-?\d+$`)

// leaders reports whether the values are leaders with their epochs, such as b3/13, so
// that each leader gets its own colour.
func leaders(texts []string) bool {
	isOther := func(text string) bool { return text != "nil" && !leaderText.MatchString(text) }
	return slices.ContainsFunc(texts, leaderText.MatchString) && !slices.ContainsFunc(texts, isOther)
}

// pathIndex returns the number of a verdict's path in the history, -1 if the verdict
// has only one.
func (p *picture) pathIndex(name string) int {
	if len(p.in.Verdict.Paths) == 0 {
		return -1
	}
	return slices.Index(p.in.History.Paths, historyPath(name))
}
