package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// Table formats rows in columns that are as wide as their widest cell, two spaces
// apart, without lines or frames. A column whose first row holds a number is aligned
// to the right. Cells may be coloured depending on their text; colours take no space.
// Widths are in columns of a terminal, of which a character such as 東 takes two.
type Table struct {
	// Indent is written before every line.
	Indent string
	// Color returns the ANSI colour of a cell; nil or "" leaves it plain.
	Color func(cell string) string

	rows [][]string
}

// NewTable returns a table with these column heads.
func NewTable(heads ...string) *Table { return &Table{rows: [][]string{newRow(heads, len(heads))}} }

// Row adds a row. Missing cells at its end are empty, and those beyond the heads are
// left out.
func (t *Table) Row(cells ...string) { t.rows = append(t.rows, newRow(cells, len(t.rows[0]))) }

// newRow escapes cells before they are measured.
func newRow(cells []string, columns int) []string {
	row := make([]string, columns)
	for c := range min(len(cells), columns) {
		row[c] = inert.Line(cells[c])
	}
	return row
}

// Rows returns the heads, and then the rows.
func (t *Table) Rows() [][]string { return t.rows }

// Len returns the number of rows below the heads.
func (t *Table) Len() int { return len(t.rows) - 1 }

// String returns the table's lines, or nothing if it has no rows.
func (t *Table) String() string {
	p := newPrinter(TextOptions{Color: true})
	p.table(t)
	return p.String()
}

func (p *printer) table(t *Table) {
	if t.Len() == 0 {
		return
	}
	widths := t.widths()
	for n, row := range t.rows {
		last := lastFilled(row)
		p.WriteString(t.Indent)
		for c, cell := range row[:last+1] {
			if c > 0 {
				p.WriteString("  ")
			}
			pad := strings.Repeat(" ", widths[c]-displaywidth.String(cell))
			right := isNumber(t.rows[1][c])
			if right {
				p.WriteString(pad)
			}
			p.paint(t.color(n, c), cell)
			if !right && c < last {
				p.WriteString(pad)
			}
		}
		p.WriteByte('\n')
	}
}

func (t *Table) widths() []int {
	widths := make([]int, len(t.rows[0]))
	for _, row := range t.rows {
		for c, cell := range row {
			widths[c] = max(widths[c], displaywidth.String(cell))
		}
	}
	return widths
}

// width returns the width of the widest line.
func (t *Table) width() int {
	sum := displaywidth.String(t.Indent) - len("  ")
	for _, w := range t.widths() {
		sum += w + len("  ")
	}
	return sum
}

// fit removes the columns with these heads, one after the other, until the table is no
// wider than width.
func (t *Table) fit(width int, heads ...string) {
	for _, head := range heads {
		if t.width() <= width {
			return
		}
		c := slices.Index(t.rows[0], head)
		if c < 0 {
			continue
		}
		t.dropColumn(c)
	}
}

// dropEmptyColumns removes the columns after the first in which no row has a value.
func (t *Table) dropEmptyColumns() {
	for c := len(t.rows[0]) - 1; c > 0; c-- {
		if !slices.ContainsFunc(t.rows[1:], func(row []string) bool { return row[c] != "" && row[c] != "-" && row[c] != "?" }) {
			t.dropColumn(c)
		}
	}
}

func (t *Table) dropColumn(c int) {
	for n, row := range t.rows {
		t.rows[n] = slices.Delete(row, c, c+1)
	}
}

// lastFilled returns the last column of a row that is not empty, so that lines have
// no trailing spaces.
func lastFilled(row []string) int {
	last := len(row) - 1
	for last > 0 && row[last] == "" {
		last--
	}
	return last
}

func (t *Table) color(row, column int) string {
	if row == 0 || t.Color == nil || t.rows[0][column] == "promise" { // whatever became of it
		return ""
	}
	return t.Color(t.rows[row][column])
}

// isNumber reports whether a cell is a number, two numbers separated by a slash, or
// the sign for a missing number.
func isNumber(cell string) bool {
	return cell != "" && strings.Trim(cell, "#0123456789./ ?-+") == ""
}

// keepFirst replaces the rows after a limit by one that counts them. A negative limit keeps all.
func (t *Table) keepFirst(limit int) {
	if more := t.Len() - limit; limit >= 0 && more > 0 {
		t.rows = t.rows[:1+limit]
		t.Row(fmt.Sprintf("and %d more", more))
	}
}
