package reports

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// PathTable returns a table with a row for each read path of a verdict, and one for a
// verdict without paths if its staleness was measured: its promise, whether that held, its
// verdict, how many reads were stale, and by how much.
func (j *Judged) PathTable() *Table {
	t := NewTable("path", "promise", "", "verdict", "stale/reads", "p50 ms", "p99", "max", behindHead(j.Verdict))
	for _, path := range j.Paths() {
		x := path.Verdict
		if x.Reads == 0 || path.Name == "" && !x.Measured && x.StaleReads == 0 {
			continue
		}
		cells := []string{PathName(path.PathVerdict, "all"), string(path.Required), keptWord(path), path.ClassWord()}
		t.Row(append(cells, staleness(x, x.Measured, x.StaleReads, x.Reads, x.StalenessMS, x.VersionsBehind)...)...)
	}
	return t
}

// tooStaleWord marks a path that keeps its consistency level, but breaks a limit on staleness.
const tooStaleWord = "TOO STALE"

// keptWord says what became of a path's promise.
func keptWord(p PathAnswer) string {
	switch {
	case p.Answer == verdicts.Violated && p.Verdict.Levels[p.Required] == verdicts.Holds:
		return tooStaleWord
	case p.Answer != verdicts.Holds:
	case p.Required == verdicts.None:
		return "-"
	case p.breaksLevel():
		return "allowed"
	}
	return answerWord(p.Answer)
}

// behindHead is the head of the column that says how far the worst read was behind.
func behindHead(v *verdicts.Verdict) string { return words.Versions(naming.HasOnlyMessages(v)) }

// mostNodes is how many nodes a table has.
const mostNodes = 50

// NodeTable returns the numbers of PathTable for each node, or for those with the most stale reads.
func NodeTable(whole *verdicts.Verdict, v *verdicts.PathResult) *Table {
	t := NewTable("node", "stale/reads", "p50 ms", "p99", "max", behindHead(whole))
	nodes := v.Nodes
	if len(nodes) > mostNodes {
		nodes = slices.SortedStableFunc(slices.Values(nodes), func(a, b verdicts.Share) int { return b.StaleReads - a.StaleReads })[:mostNodes]
	}
	for _, n := range nodes {
		t.Row(append([]string{cmp.Or(n.Name, "(unknown)")}, staleness(v, true, n.StaleReads, n.Reads, n.StalenessMS, n.VersionsBehind)...)...)
	}
	if more := len(v.Nodes) - len(nodes); more > 0 {
		t.Row(fmt.Sprintf("%d more", more), "", "", "", "", "")
	}
	return t
}

// staleness returns the cells that PathTable and NodeTable share.
func staleness(v *verdicts.PathResult, measured bool, stale, reads int, lag, behind verdicts.Spread) []string {
	if !measured && stale == 0 {
		return []string{fmt.Sprintf("?/%d", reads), "?", "?", "?", "?"}
	}
	cells := []string{fmt.Sprintf("%d/%d", stale, reads)}
	if stale == 0 {
		return append(cells, "-", "-", "-", "-")
	}
	return append(cells, Lag(v, lag.P50), Lag(v, lag.P99), Lag(v, lag.Max), Number(behind.Max))
}

// Lag formats a verdict's staleness in milliseconds. A 0 may mean that stale reads have no
// times; then it is unknown.
func Lag(v *verdicts.PathResult, ms float64) string {
	if ms == 0 && v.Untimed > 0 {
		return "?"
	}
	return Number(ms)
}

// Number formats a number with about three digits.
func Number(x float64) string {
	switch {
	case x == float64(int64(x)) || x >= 100:
		return fmt.Sprintf("%.0f", x)
	case x < 1:
		return fmt.Sprintf("%.2f", x)
	}
	return fmt.Sprintf("%.1f", x)
}

func (p *printer) numbers(j *Judged) {
	v := j.Verdict
	tables := []*Table{p.pathTable(j)}
	if !j.hasPaths() && v.StaleReads > 0 && len(v.Nodes) > 1 {
		tables = append(tables, NodeTable(v, &v.PathResult))
	}
	p.tables(j, tables...)
}

// pathTable is PathTable within the printer's width.
func (p *printer) pathTable(j *Judged) *Table {
	t := j.PathTable()
	t.dropEmptyColumns()
	t.fit(p.Width, "p99", behindHead(j.Verdict)) // the reports have them
	return t
}

// tables writes tables of a verdict's staleness, and the notes on them.
func (p *printer) tables(j *Judged, tables ...*Table) {
	for _, t := range tables {
		if t.Len() == 0 {
			continue
		}
		t.Color = wordColor
		p.WriteByte('\n')
		p.table(t)
	}
	if j.Verdict.LowerBounds {
		p.WriteString("(lower bounds, as the order of some writes is not known)\n")
	}
	if j.hasTogether() {
		p.WriteString("(together: the reads of all paths, judged as one history)\n")
	}
}

// within writes which nodes returned older answers over one path than over another.
func (p *printer) within(v *verdicts.Verdict) {
	t := NewTable("node", "behind", "ahead", "older/reads", "p50 ms", "p99", "max")
	for _, w := range v.Within {
		cells := staleness(&v.PathResult, true, w.OlderReads, w.Reads, w.LagMS, verdicts.Spread{})
		t.Row(append([]string{w.Node, w.Behind, w.Ahead}, cells...)...)
	}
	if t.Len() > 0 {
		p.WriteString("\non one node, older than its earlier answers on another path\n" + t.String())
	}
}

// maxFaults is the maximum number of faults in the table of convergence.
const maxFaults = 10

// convergence writes how long reads over each path stayed stale after a fault was
// healed. Every path had the same faults.
func (p *printer) convergence(v *verdicts.Verdict) {
	if t := ConvergenceTable(v, p.limit(maxFaults, math.MaxInt)); t.Len() > 0 {
		p.WriteString("\nlast stale read after each heal, in ms\n" + t.String())
	}
}

// ConvergenceTable has the time from each heal to the last stale read, in ms, for up to limit faults. It has no rows if no read stayed stale.
func ConvergenceTable(v *verdicts.Verdict, limit int) *Table {
	paths := Paths(&v.HistoryResult)
	heads := []string{"healed fault"}
	for _, path := range paths {
		heads = append(heads, cmp.Or(path.Name, "ms"))
	}
	t := NewTable(heads...)
	faults := paths[0].Verdict.Convergence
	for n := range faults {
		cells := []string{faults[n].Fault}
		for _, path := range paths {
			cells = append(cells, convergedCell(path.Verdict.Convergence, n))
		}
		t.Row(cells...)
	}
	t.keepFirst(limit)
	t.dropEmptyColumns()
	if len(t.rows[0]) == 1 {
		return NewTable(heads...)
	}
	return t
}

// convergedCell returns an empty cell for a path whose staleness could not be
// measured.
func convergedCell(of []verdicts.Convergence, n int) string {
	switch {
	case n >= len(of):
		return "?"
	case of[n].ConvergedMS == 0:
		return "-"
	}
	return Number(of[n].ConvergedMS)
}

// elements writes what happened to the elements of sets.
func (p *printer) elements(v *verdicts.Verdict) {
	for _, path := range Paths(&v.HistoryResult) {
		if e := path.Verdict.Elements; e != nil {
			text := fmt.Sprintf("elements%s: %d added, %d stable (%d of them missed by a read meanwhile), %d lost, %d never read",
				prefixed(" of ", path.Name), e.Attempted, e.Stable, e.Stale, e.Lost, e.NeverRead)
			p.WriteByte('\n')
			p.wrap("", len("elements: "), text)
		}
	}
}

func prefixed(prefix, s string) string {
	if s == "" {
		return ""
	}
	return prefix + strings.TrimSpace(s)
}
