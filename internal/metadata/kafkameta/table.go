package kafkameta

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

const (
	// maxSimilarRows limits the rows of one field that have the same class and the same differing copies. A broker that
	// is behind on a thousand partitions has a thousand different values, and a few are enough to recognize that.
	maxSimilarRows = 3
	maxItemsInRow  = 2
	// maxCopyColumns is the number of copies above which brokers with the same values share a column.
	maxCopyColumns = 6
	// noValue fills the cell of a copy that does not show an item.
	noValue = "-"
)

// Table has a row for each differing item, and a column for each copy. Items with equal values share a row.
type Table struct {
	Heads []string
	Rows  [][]string
	// Omitted is the number of differences that have no row, because they are like the differences that have one.
	Omitted int
}

// NewTable returns the table of some differences, with the most serious first.
func NewTable(differences []Difference) Table {
	var table Table
	groups := groupEqual(differences)
	similarRows := map[string]int{}
	groups = slices.DeleteFunc(groups, func(group []Difference) bool {
		key := fmt.Sprint(group[0].Item.Field, group[0].Class, group[0].Differing)
		similarRows[key]++
		if similarRows[key] <= maxSimilarRows {
			return false
		}
		table.Omitted += len(group)
		return true
	})
	columns := columnsOf(groups)
	table.Heads = []string{"item"}
	for _, c := range columns {
		table.Heads = append(table.Heads, nameSources(c.sources))
	}
	table.Heads = append(table.Heads, "class")
	for n, group := range groups {
		row := []string{nameItems(group)}
		for _, c := range columns {
			row = append(row, c.values[n])
		}
		table.Rows = append(table.Rows, append(row, string(group[0].Class)))
	}
	return table
}

// CompareDifferences orders differences by class, the most serious first, and then by item.
func CompareDifferences(a, b Difference) int {
	return cmp.Or(compareClasses(a.Class, b.Class), compareItems(a.Item, b.Item))
}

func bySeriousness(differences []Difference) []Difference {
	return slices.SortedFunc(slices.Values(differences), CompareDifferences)
}

// groupEqual puts differences together whose rows would differ only in the subject of the item.
func groupEqual(differences []Difference) (groups [][]Difference) {
	positions := map[string]int{}
	for _, d := range bySeriousness(differences) {
		key := fmt.Sprint(d.Item.namePrefix(), d.Class, d.Cells)
		position, exists := positions[key]
		if !exists {
			position = len(groups)
			positions[key] = position
			groups = append(groups, nil)
		}
		groups[position] = append(groups[position], d)
	}
	return groups
}

func nameItems(group []Difference) string {
	subjects := xslices.ConvertAll(group[:min(len(group), maxItemsInRow)], func(d Difference) string { return d.Item.nameSubject() })
	if len(group) > maxItemsInRow {
		subjects = append(subjects, fmt.Sprint(len(group)-maxItemsInRow, " more"))
	}
	return group[0].Item.namePrefix() + english.List(subjects)
}

// column has the value of some copies in each row.
type column struct {
	sources []Source
	values  []string
}

func columnsOf(groups [][]Difference) (columns []column) {
	var sources []Source
	for _, group := range groups {
		for _, cell := range group[0].Cells {
			sources = append(sources, cell.Source)
		}
	}
	slices.SortFunc(sources, compareSources)
	sources = slices.Compact(sources)
	for _, source := range sources {
		values := xslices.ConvertAll(groups, func(group []Difference) string { return cmp.Or(group[0].ValueIn(source), noValue) })
		same := slices.IndexFunc(columns, func(c column) bool { return c.sources[0].Kind == source.Kind && slices.Equal(c.values, values) })
		if len(sources) > maxCopyColumns && same >= 0 {
			columns[same].sources = append(columns[same].sources, source)
		} else {
			columns = append(columns, column{[]Source{source}, values})
		}
	}
	return columns
}

// compareSources sorts shorter names first, so that broker 2 comes before broker 10.
func compareSources(a, b Source) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(len(a.Name), len(b.Name)), strings.Compare(a.Name, b.Name))
}
