package html

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// outlineRow is one of the few events that tell an episode.
type outlineRow struct {
	At    float64 `json:"at"` // microseconds
	Time  string  `json:"-"`
	Node  string  `json:"node"`
	Label string  `json:"label,omitempty"`
	Text  string  `json:"text"`
	// Class gives the row its colour.
	Class string `json:"type"`
}

var quoteLabels = map[verdicts.QuoteKind]string{
	verdicts.QuoteStepDown: "gave up its role", verdicts.QuoteTakeOver: "took over", verdicts.QuoteFatal: "fatal", verdicts.QuoteRare: "rare line",
}

// outlineEpisode returns the fault of an episode, the takeover, its first and last wrong read and the
// servers' lines about it, in the order of time.
func (p *picture) outlineEpisode(e verdicts.Episode, quotes []verdicts.Quote) []outlineRow {
	rows := []outlineRow{}
	for _, f := range e.Faults() {
		name := f.Label()
		if f.FromMS != nil {
			rows = append(rows, outlineRow{At: *f.FromMS * 1000, Text: "fault begins: " + name, Class: "fault"})
		}
		if f.FromMS != nil && f.ToMS != nil && *f.ToMS > *f.FromMS {
			rows = append(rows, outlineRow{At: *f.ToMS * 1000, Text: "fault ends: " + name, Class: "fault"})
		}
	}
	if next := e.Successor; next != nil && next.FromMS != nil {
		rows = append(rows, outlineRow{At: *next.FromMS * 1000, Node: next.Node, Text: "is seen to lead " + cmp.Or(naming.Key(p.in.Verdict, e.Key), "the cluster"), Class: "leader"})
	}
	if e.FirstEvent != e.LastEvent {
		rows = append(rows, p.operationRows(e, "first", e.FirstEvent)...)
	}
	rows = append(rows, p.operationRows(e, "last", e.LastEvent)...)
	for _, q := range quotes {
		rows = append(rows, outlineRow{At: q.AtMS * 1000, Node: q.Node, Label: quoteLabels[q.Kind], Text: q.Text, Class: string(q.Kind)})
	}
	for i := range rows {
		rows[i].Time = p.text(rows[i].At)
	}
	slices.SortStableFunc(rows, func(a, b outlineRow) int { return cmp.Compare(a.At, b.At) })
	return rows
}

// operationRows returns the row of the operation that completed at a position, if there is one.
func (p *picture) operationRows(e verdicts.Episode, which string, position int) []outlineRow {
	h := p.in.History
	i, _ := operationAt(h, int32(position))
	for i--; i >= 0 && int(h.Operations[i].Completed) != position; {
		i--
	}
	if i < 0 || (e.IsOnlyStory() && e.Divergence.Blamed == "") { // no read is known to be wrong
		return nil
	}
	op := &h.Operations[i]
	_, returned, _ := p.span(op)
	read := checker.Describe(p.h, i)
	row := outlineRow{At: returned, Node: h.Nodes[op.Node], Label: which + " stale read", Text: h.DescribeClient(op.Process) + ": " + p.deed(i), Class: "stale"}
	if path := h.Paths[op.Path]; path != "" {
		row.Text += ", path " + path
	}
	switch seen := p.line.Seen[i]; {
	case e.Kind == verdicts.EpisodeRolledBack:
		row.Label = which + " sight of a write that was rolled back"
	case p.line.Broken[i] != "" || e.StaleReads == 0:
		row.Label = which + " wrong read"
		row.Class = "broken"
	case seen.Lag >= 0:
		row.Text += ", stale by " + reports.Number(float64(seen.Lag)/1e6) + " ms"
	}
	row.Text += " (" + placeOf(&read) + ")"
	return []outlineRow{row}
}
