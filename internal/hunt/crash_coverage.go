package hunt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// PointCoverage is a crash point that a trial has passed, and the crashes that happened exactly there.
type PointCoverage struct {
	nemesis.CrashPoint
	Kills       int `json:"kills"`
	PowerLosses int `json:"power_losses"`
}

func (c *Coverage) addPoint(p PointCoverage) {
	i := slices.IndexFunc(c.CrashPoints, func(old PointCoverage) bool { return old.CrashPoint == p.CrashPoint })
	if i < 0 {
		c.CrashPoints = append(c.CrashPoints, p)
		return
	}
	c.CrashPoints[i].Kills += p.Kills
	c.CrashPoints[i].PowerLosses += p.PowerLosses
}

func (c *Coverage) crashesAt(point nemesis.CrashPoint) int {
	p := xslices.Find(c.CrashPoints, func(p PointCoverage) bool { return p.CrashPoint == point })
	return p.Kills + p.PowerLosses
}

// maxPointRows is how many rows the table of crash points has.
const maxPointRows = 15

// pointRow sums up the crash points of one operation, which differ in the role and in the operation before it.
type pointRow struct {
	op                                  systems.FileOp
	points, crashed, kills, powerLosses int
}

// crashPointTable says at which points nodes have crashed. The operations with the most points without a crash come first.
func (c *Coverage) crashPointTable() string {
	if len(c.CrashPoints) == 0 {
		return ""
	}
	var rows []pointRow
	crashed := 0
	for _, p := range c.CrashPoints {
		i := slices.IndexFunc(rows, func(r pointRow) bool { return r.op == p.Op })
		if i < 0 {
			i = len(rows)
			rows = append(rows, pointRow{op: p.Op})
		}
		rows[i].points++
		rows[i].kills += p.Kills
		rows[i].powerLosses += p.PowerLosses
		if p.Kills+p.PowerLosses > 0 {
			rows[i].crashed++
			crashed++
		}
	}
	slices.SortFunc(rows, func(a, b pointRow) int {
		return cmp.Or(cmp.Compare(b.points-b.crashed, a.points-a.crashed), cmp.Compare(a.op.Name, b.op.Name), cmp.Compare(a.op.Kind, b.op.Kind))
	})
	passed := english.Count(len(c.CrashPoints), "crash point")
	if len(c.CrashPoints) >= maxCrashPoints { // the hunt has ignored any later ones
		passed = "first " + passed
	}
	var text strings.Builder
	fmt.Fprintf(&text, "\nNodes crashed at %d of the %s that the trials passed:\n", crashed, passed)
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "  operation\tpoints\tkills\tpower losses")
	for _, r := range rows[:min(len(rows), maxPointRows)] {
		fmt.Fprintf(table, "  %s %s\t%d of %d\t%d\t%d\n", r.op.Kind, r.op.Name, r.crashed, r.points, r.kills, r.powerLosses)
	}
	_ = table.Flush() // a Builder does not fail
	if more := len(rows) - maxPointRows; more > 0 {
		fmt.Fprintf(&text, "  and %s in %s\n", english.Count(more, "more operation"), StateFile)
	}
	return text.String()
}

var pastTenses = map[systems.FileOpKind]string{
	systems.FileSync: "synced", systems.FileRename: "renamed", systems.FileTruncate: "truncated", systems.FileRemove: "removed", systems.ProcessStart: "started",
}

// String returns a clause such as "a follower lost power after it synced epoch.tmp and renamed epoch.tmp".
func (c Crash) String() string {
	who := "a " + c.Role
	switch c.Role {
	case "*":
		who = "a node"
	case string(nemesis.AtLeader):
		who = "the leader"
	}
	what := "was killed"
	if c.PowerLoss {
		what = "lost power"
	}
	previous := strings.TrimSpace(pastTenses[c.Previous.Kind] + " " + c.Previous.Name)
	if c.Op.Kind == systems.FileSync {
		return fmt.Sprintf("%s %s after it %s, just before a sync of %s", who, what, previous, c.Op.Name)
	}
	return fmt.Sprintf("%s %s after it %s and %s %s", who, what, previous, pastTenses[c.Op.Kind], c.Op.Name)
}
