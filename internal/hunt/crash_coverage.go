package hunt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// PointCoverage is a crash point that a trial has passed, and the recoveries from crashes exactly there.
type PointCoverage struct {
	nemesis.CrashPoint
	// Kills and PowerLosses count the recoveries in which all nodes started at once.
	Kills       int `json:"kills"`
	PowerLosses int `json:"power_losses"`
	// These count the recoveries that began with a majority.
	MajorityKills       int `json:"majority_kills,omitempty"`
	MajorityPowerLosses int `json:"majority_power_losses,omitempty"`
	// Ways counts how many of these four the point can have, or is 0 if no image of it was saved.
	Ways int `json:"ways,omitempty"`
}

// A way is one of the four recoveries of a point.
type way struct{ powerLoss, majorityFirst bool }

var allWays = []way{{false, false}, {true, false}, {false, true}, {true, true}}

func (p *PointCoverage) count(w way) *int {
	switch w {
	case way{false, false}:
		return &p.Kills
	case way{true, false}:
		return &p.PowerLosses
	case way{false, true}:
		return &p.MajorityKills
	}
	return &p.MajorityPowerLosses
}

// Recoveries counts the recoveries in all ways.
func (p PointCoverage) Recoveries() int {
	return p.Kills + p.PowerLosses + p.MajorityKills + p.MajorityPowerLosses
}

func (p PointCoverage) missingWays() int {
	tried := xslices.Count(allWays, func(w way) bool { return *p.count(w) > 0 })
	return max(0, max(p.Ways, 1)-tried)
}

// addPoint adds the recoveries of a point, with combine for each two counts.
func (c *Coverage) addPoint(p PointCoverage, combine func(a, b int) int) {
	i := slices.IndexFunc(c.CrashPoints, func(old PointCoverage) bool { return old.CrashPoint == p.CrashPoint })
	if i < 0 {
		if len(c.CrashPoints) < crashimage.MaxPoints {
			c.CrashPoints = append(c.CrashPoints, p)
		}
		return
	}
	old := &c.CrashPoints[i]
	for _, w := range allWays {
		*old.count(w) = combine(*old.count(w), *p.count(w))
	}
	old.Ways = max(old.Ways, p.Ways)
}

func sumOf(a, b int) int    { return a + b }
func largerOf(a, b int) int { return max(a, b) }

// addRecovery counts a recovery for each crash that its image stands for.
func (c *Coverage) addRecovery(r crashimage.Recovery) {
	for _, crash := range r.Crashes {
		p := PointCoverage{CrashPoint: crash.CrashPoint}
		*p.count(way{crash.PowerLoss, r.MajorityFirst}) = 1
		c.addPoint(p, sumOf)
	}
}

// maxPointRows is how many rows the table of crash points has.
const maxPointRows = 15

// pointRow sums up the crash points of one operation, which differ in the role and in the operation before it.
type pointRow struct {
	op                                              systems.FileOp
	points, covered, kills, powerLosses, majorities int
}

func (c *Coverage) pointRows() (rows []pointRow) {
	for _, p := range c.CrashPoints {
		i := slices.IndexFunc(rows, func(r pointRow) bool { return r.op == p.Op })
		if i < 0 {
			i = len(rows)
			rows = append(rows, pointRow{op: p.Op})
		}
		rows[i].points++
		rows[i].covered += min(1, p.Recoveries())
		rows[i].kills += p.Kills + p.MajorityKills
		rows[i].powerLosses += p.PowerLosses + p.MajorityPowerLosses
		rows[i].majorities += p.MajorityKills + p.MajorityPowerLosses
	}
	slices.SortFunc(rows, func(a, b pointRow) int {
		return cmp.Or(cmp.Compare(b.points-b.covered, a.points-a.covered), cmp.Compare(a.op.Name, b.op.Name), cmp.Compare(a.op.Kind, b.op.Kind))
	})
	return rows
}

// CoveredPoints counts the crash points that have had a recovery.
func (c *Coverage) CoveredPoints() int {
	return xslices.Count(c.CrashPoints, func(p PointCoverage) bool { return p.Recoveries() > 0 })
}

// crashPointTable says which points have had a recovery. The operations with the most points without one come first.
func (c *Coverage) crashPointTable() string {
	if len(c.CrashPoints) == 0 {
		return ""
	}
	passed := english.Count(len(c.CrashPoints), "crash point")
	if len(c.CrashPoints) >= crashimage.MaxPoints { // the hunt has ignored any later ones
		passed = "first " + passed
	}
	var text strings.Builder
	fmt.Fprintf(&text, "\nCrashes were tried at %d of the %s that the trials passed:\n", c.CoveredPoints(), passed)
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "  operation\tpoints\tkills\tpower losses\tmajority first")
	rows := c.pointRows()
	for _, r := range rows[:min(len(rows), maxPointRows)] {
		fmt.Fprintf(table, "  %s %s\t%d of %d\t%d\t%d\t%d\n", r.op.Kind, r.op.Name, r.covered, r.points, r.kills, r.powerLosses, r.majorities)
	}
	_ = table.Flush() // a Builder does not fail
	if more := len(rows) - maxPointRows; more > 0 {
		fmt.Fprintf(&text, "  and %s in %s\n", english.Count(more, "more operation"), StateFile)
	}
	return text.String()
}

// timeToFullCoverage says in a sentence how much longer one machine would hunt until each known point has had a recovery,
// and until each has had all. It assumes the pace of the recoveries so far, and returns "" if there were none.
// A point for which isDone is true needs no more.
func (c *Coverage) timeToFullCoverage(isDone func(nemesis.CrashPoint) bool) string {
	uncovered := len(c.CrashPoints) - c.CoveredPoints()
	missing := 0
	done := 0
	for _, p := range c.CrashPoints {
		if !isDone(p.CrashPoint) {
			missing += p.missingWays()
		}
		done += p.Recoveries()
	}
	recoveries := c.Recoveries.sum()
	if recoveries == 0 || done == 0 {
		return ""
	}
	if missing == 0 {
		return "Each of these points was tried in every way, or has a finding."
	}
	// A recovery covers one new point, but may count for several ways, since equal images are tried once.
	forPoints := c.Time * time.Duration(uncovered) / time.Duration(recoveries)
	forWays := max(forPoints, c.Time*time.Duration(missing)/time.Duration(max(done, recoveries)))
	if uncovered == 0 {
		return fmt.Sprintf("At this pace, one machine needs about %s more to try each point in every way.", roughly(forWays))
	}
	return fmt.Sprintf("At this pace, one machine needs about %s more to try the other %s, and %s to try each point in every way.",
		roughly(forPoints), english.Count(uncovered, "point"), roughly(forWays))
}

// roughly returns an estimated time, such as "40 seconds" or "3 hours".
func roughly(d time.Duration) string {
	switch {
	case d >= 2*time.Hour:
		return english.Count(int(d.Round(time.Hour).Hours()), "hour")
	case d >= 2*time.Minute:
		return english.Count(int(d.Round(time.Minute).Minutes()), "minute")
	}
	return english.Count(int(max(d, time.Second).Round(time.Second).Seconds()), "second")
}
