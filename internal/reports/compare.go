package reports

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Compare writes the table of many runs: one block for each kind of trouble, with a
// line for each read path, and below that its anomalies, which are explained at the end.
func Compare(w io.Writer, rows []CompareRow, o TextOptions) error {
	return writeRowGroups(w, rows, groupRows(rows, false), o)
}

// CompareBySystem is like Compare, but writes one block for each system. Use it for the simulator, which
// gives the systems different faults, so that their figures are not read side by side.
func CompareBySystem(w io.Writer, rows []CompareRow, o TextOptions) error {
	if _, err := io.WriteString(w, Wrap(grid.DifferentFaults, o)+"\n"); err != nil {
		return err
	}
	return writeRowGroups(w, rows, groupRows(rows, true), o)
}

func writeRowGroups(w io.Writer, rows []CompareRow, groups []rowGroup, o TextOptions) error {
	p := newPrinter(o)
	for i, group := range groups {
		if i > 0 {
			p.WriteByte('\n')
		}
		p.wrap("", 0, group.title)
		p.compared(group)
	}
	first := "\n"
	for _, kind := range verdicts.Kinds() {
		if slices.ContainsFunc(rows, func(r CompareRow) bool { return r.Anomalies[string(kind)] > 0 }) {
			p.WriteString(first)
			p.wrap(string(kind)+": ", 2, kind.Text())
			first = ""
		}
	}
	return p.flush(w)
}

func (p *printer) compared(group rowGroup) {
	rows := group.rows
	t := NewTable("system", "path", "promise", "linear", "lag", "diverge", "stale", "p99 ms", "worst ms", "behind", "offsets", "never")
	t.Indent = "  "
	for _, r := range rows {
		t.Row(r.System, r.Path, r.promise(), fmt.Sprint(r.Linearizable), fmt.Sprint(r.OrderedLag), fmt.Sprint(r.Divergent),
			r.stale(), fmt.Sprintf("%.0f", r.LagP99MS), fmt.Sprintf("%.0f", r.LagWorstMS),
			fmt.Sprintf("%.0f", r.BehindMax), offsets(r), fmt.Sprint(r.NeverConverged))
	}
	if group.isOfOneSystem { // the trouble is too long for a column, so it gets a line above its rows
		t.Indent = "    "
		for i := range t.rows {
			t.rows[i] = t.rows[i][1:]
		}
	}
	t.fit(p.Width, "offsets", "behind", "p99 ms")
	head, lines, _ := strings.Cut(t.String(), "\n")
	p.WriteString(head + "\n")
	for i, line := range strings.SplitAfter(strings.TrimSuffix(lines, "\n"), "\n") {
		if group.isOfOneSystem && (i == 0 || rows[i].Trouble != rows[i-1].Trouble) {
			p.wrap("  ", 2, rows[i].Trouble)
		}
		p.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		const under = "          "
		if r := rows[i]; r.Broken > 0 {
			p.WriteString(under)
			p.paint(red, fmt.Sprintf("promise broken in %d of %d runs", r.Broken, r.Runs))
			p.WriteByte('\n')
		}
		if n := rows[i].OffsetsBehind; n != nil && *n > 0 && !slices.Contains(t.rows[0], "offsets") {
			p.WriteString(under + "up to " + counted(int(*n), "record") + " behind the metadata log\n")
		}
		if k := kinds(rows[i]); k != "" {
			p.WriteString(under + k + "\n")
		}
	}
}

func offsets(r CompareRow) string {
	if r.OffsetsBehind == nil {
		return "-"
	}
	return fmt.Sprint(*r.OffsetsBehind)
}

// anomalyCounts returns each kind of anomaly with the number of runs that had it, such as "fork 3".
func anomalyCounts(r CompareRow) (counts []string) {
	for _, kind := range slices.Sorted(maps.Keys(r.Anomalies)) {
		counts = append(counts, fmt.Sprintf("%s %d", kind, r.Anomalies[kind]))
	}
	return counts
}

func kinds(r CompareRow) string {
	out := anomalyCounts(r)
	if r.Undecided > 0 {
		out = append(out, fmt.Sprintf("undecided %d", r.Undecided))
	}
	return strings.Join(out, ", ")
}
