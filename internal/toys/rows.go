package toys

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reports"
)

// pathOrder is the order in which read paths are listed.
var pathOrder = []string{"broker", "leader", "quorum"}

func (s Survey) result(all []finding) *reports.Comparison {
	r := &reports.Comparison{Seeds: s.Seeds, First: s.First}
	rows := map[string]*reports.CompareRow{}
	var order []*reports.CompareRow
	for _, f := range all {
		r.Simulated += f.simulated.Seconds()
		family, system := s.Families[f.family], s.Systems[f.system]
		if f.broken != nil {
			r.Invariants = append(r.Invariants, fmt.Sprintf("%s under %s, seed %d: %v", system, family.Name, f.seed, f.broken))
		}
		for _, path := range pathOrder {
			v := f.verdict.Paths[path]
			if v == nil {
				continue
			}
			key := family.Name + " " + system + " " + path
			row := rows[key]
			if row == nil {
				row = &reports.CompareRow{Trouble: family.Name, System: system, Path: path, Promise: Promises(system)[path], Off: family.With(s.On[system]).OffIn(system)}
				rows[key] = row
				order = append(order, row)
			}
			row.Add(f.seed, v)
			row.AddOffsets(f.offsets)
		}
	}
	// Rows may be out of order, because a run may lack a path.
	slices.SortStableFunc(order, func(x, y *reports.CompareRow) int {
		if x.Trouble != y.Trouble || x.System != y.System {
			return 0
		}
		return strings.Compare(x.Path, y.Path)
	})
	for _, row := range order {
		r.Rows = append(r.Rows, *row)
	}
	return r
}
