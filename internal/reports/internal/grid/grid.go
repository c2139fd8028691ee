package grid

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// Grid is the table.
type Grid struct {
	Columns []string
	Rows    []Row
}

// Row is a trouble in one place. It has an entry for each column.
type Row struct {
	Trouble string
	Place   systems.Place
	Entries []Entry
}

// The models' names.
const (
	push  = "push"
	kraft = "kraft"
)

// usualSystems are in the order of their columns, which puts each design with ZooKeeper before its counterpart.
var usualSystems = []string{push, kraft, "kafka-zk", "kafka-kraft"}

// Of arranges cells.
func Of(cells []Cell) (g Grid) {
	cells = slices.Clone(cells)
	slices.SortStableFunc(cells, func(a, b Cell) int {
		return cmp.Or(positionInOrder(usualSystems, a.System)-positionInOrder(usualSystems, b.System), len(a.Off)-len(b.Off))
	})
	for _, c := range cells {
		if head := Column(c.System, len(c.Off) > 0); !slices.Contains(g.Columns, head) {
			g.Columns = append(g.Columns, head)
		}
	}
	for _, c := range cells {
		n := slices.IndexFunc(g.Rows, func(r Row) bool { return r.Trouble == c.Trouble && r.Place == c.Place })
		if n < 0 {
			n = len(g.Rows)
			g.Rows = append(g.Rows, Row{Trouble: c.Trouble, Place: c.Place, Entries: make([]Entry, len(g.Columns))})
		}
		g.Rows[n].Entries[slices.Index(g.Columns, Column(c.System, len(c.Off) > 0))] = Entry{&c}
	}
	names := troubles.NamesOfMetadata()
	slices.SortStableFunc(g.Rows, func(a, b Row) int { return positionInOrder(names, a.Trouble) - positionInOrder(names, b.Trouble) })
	return g
}

// positionInOrder returns a sort key for a name. A name that is not in order sorts last.
func positionInOrder(order []string, name string) int {
	if i := slices.Index(order, name); i >= 0 {
		return i
	}
	return len(order)
}

// Where says on what the row's runs were done.
func (r Row) Where() string {
	switch r.Place {
	case systems.Simulator:
		return "simulated"
	case systems.Containers:
		return "real containers"
	}
	return "real processes"
}
