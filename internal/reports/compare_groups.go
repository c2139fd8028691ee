package reports

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
)

// A comparison has one row for each trouble, system and read path. This file decides which rows
// share a table, because readers compare the figures within a table.
//
// Real systems get the same faults, so each trouble has a table with all systems. The simulator
// gives each design its own faults. Under failover-skew, for example, it isolates kraft's
// controller for seconds, but only delays the link from push's controller to ZooKeeper. Side by
// side, "11 s" and "2 ms" would suggest that KRaft lags more. So each simulated system has a table
// with all troubles.

// rowGroup is the rows of one table.
type rowGroup struct {
	title string
	rows  []CompareRow
	// isOfOneSystem is true if the rows differ by trouble, and false if they differ by system.
	isOfOneSystem bool
}

// groupRows returns a group for each system, or else for each trouble, in the order in which these first occur.
func groupRows(rows []CompareRow, bySystem bool) []rowGroup {
	var groups []rowGroup
	for _, row := range rows {
		title := row.Trouble
		if bySystem {
			title = row.System
		}
		n := slices.IndexFunc(groups, func(g rowGroup) bool { return g.title == title })
		if n < 0 {
			n = len(groups)
			groups = append(groups, rowGroup{title: title, isOfOneSystem: bySystem})
		}
		groups[n].rows = append(groups[n].rows, row)
	}
	return groups
}

func (c *Comparison) isSimulated() bool { return c.Simulated > 0 }

// labelHeading returns the heading of the column that tells the group's rows apart.
func (g rowGroup) labelHeading() string {
	if g.isOfOneSystem {
		return "trouble"
	}
	return "system"
}

// label returns a row's cell in the column of labelHeading.
func (g rowGroup) label(row CompareRow) string {
	if g.isOfOneSystem {
		return grid.Column(row.Trouble, len(row.Off) > 0)
	}
	return grid.Column(row.System, len(row.Off) > 0)
}
