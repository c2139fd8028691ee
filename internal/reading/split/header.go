package split

import (
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// The limits of a table.
const (
	maxTitleLines = 20
	maxColumns    = 1000
	maxRowBytes   = 1 << 20
)

// table says where the header of a CSV file is.
type table struct {
	comma rune
	// line is the number of lines before the header.
	line       int
	isPrefixed bool
}

func (t table) newCSVReader(in io.Reader) *csv.Reader {
	c := csv.NewReader(in)
	c.Comma = t.comma
	c.FieldsPerRecord = -1
	c.TrimLeadingSpace = t.comma != '\t'
	c.ReuseRecord = true
	return c
}

// columnName matches what a header may plausibly call a column, such as "zk_state" or "Sent (ms)".
var columnName = regexp.MustCompile(`^([\pL_@#$][\pL\pN_.@#$? ()\[\]/%-]{0,59})?$`)

// findTable looks for a header among the first lines of a text.
func (s Splitter) findTable(head []string, prefixes prefixReader) (table, bool) {
	for number, text := range head {
		if strings.ContainsAny(text, "={") {
			continue
		}
		start, _ := startOfRow(text, prefixes.cut(text))
		// "app-1 | time,op,key" has a prefix, and "time | op | key" has none.
		for _, comma := range ",;\t|" {
			t := table{comma: comma, line: number, isPrefixed: start > 0 && comma != '|'}
			if strings.ContainsRune(text, t.comma) && s.isHeader(t, head, prefixes) {
				return t, true
			}
		}
	}
	return table{}, false
}

// isHeader reports whether a line has two standard names, or else has only names and begins a plain table.
func (s Splitter) isHeader(t table, head []string, prefixes prefixReader) bool {
	cellsOf := func(text string) []string {
		if t.isPrefixed {
			start, _ := startOfRow(text, prefixes.cut(text))
			text = text[start:]
		}
		cells, _ := t.newCSVReader(strings.NewReader(text)).Read()
		return cells
	}
	header := cellsOf(head[t.line])
	names := slices.DeleteFunc(slices.Clone(header), func(name string) bool { return !columnName.MatchString(strings.TrimSpace(name)) })
	if s.countStandardNames(names) >= 2 {
		return true
	}
	isSentence := len(header) == 2 && strings.Contains(header[0], " ")
	isTitle := 2*countFilled(header) <= len(header)
	if len(names) < max(len(header), 2) || isSentence || isTitle {
		return false
	}
	isFullRow := func(text string) bool { return countFilled(cellsOf(text)) >= len(header) }
	rows, others := 0, 0
	for _, text := range head[t.line+1:] {
		if len(cellsOf(text)) == len(header) {
			rows++
		} else if strings.TrimSpace(text) != "" {
			others++
		}
	}
	return rows > others && !slices.ContainsFunc(head[:t.line], isFullRow)
}

// countStandardNames counts the main roles for which a header has a name.
func (s Splitter) countStandardNames(names []string) (count int) {
	for _, role := range []vocab.Role{vocab.Time, vocab.Call, vocab.Return, vocab.Duration, vocab.Process, vocab.Function} {
		if slices.ContainsFunc(names, func(name string) bool { return s.Mapping.MayHaveRole(role, strings.TrimSpace(name)) }) {
			count++
		}
	}
	return count
}

func countFilled(cells []string) int {
	return len(slices.DeleteFunc(slices.Clone(cells), func(cell string) bool { return cell == "" }))
}

func distinctColumns(header []string) error {
	if len(header) > maxColumns {
		return fmt.Errorf("expected at most %d columns, found %d", maxColumns, len(header))
	}
	seen := map[string]bool{}
	for _, name := range header {
		if seen[name] {
			return fmt.Errorf("expected every column once, found %q twice", name)
		}
		seen[name] = name != ""
	}
	return nil
}
