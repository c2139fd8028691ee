package hunt

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A bug of recovery often needs a crash between two operations on files, such as a rename and the next sync. A crash at
// a random time rarely falls there, and real servers allow few crashes. So every trial reports the crash points that its
// nodes have passed, and the hunt remembers the faults that led to each. crash_moves.go then visits the points in turn.

const (
	// maxCrashPoints is a limit for servers whose files have random names.
	maxCrashPoints = 300
	// These limit the routes that are kept for a point, and the faults of each.
	maxExploredRoutes, maxChanceRoutes, maxRouteFaults = 8, 3, 5
	// A point gets its first visit after so many visits of the others, if its route has a crash or rarely leads there.
	secondCrashCost, unlikelyCost = 3, 6
)

// A route is the beginning of a move, after which a node has passed a crash point.
type route struct {
	nemesis.PointReached // its ScriptTime counts from the beginning of the move
	lines                []Fault
	// serverSettings are the flags --set of its trial. For example, a server may need one to take snapshots.
	serverSettings []Flag
	isExplored     bool // it is from a move of scheduleGenerator.explorations
}

// faults returns the route's faults without their times, and marks those that are still in force at its end.
func (r route) faults() []string {
	faults := xslices.Filter(r.lines, func(line Fault) bool { return !line.isAwait() })
	return xslices.ConvertAll(faults, func(line Fault) string { return fmt.Sprint(line.What, line.isInForceAt(r.ScriptTime)) })
}

func (r route) isLike(other route) bool {
	return slices.Equal(r.faults(), other.faults()) && slices.Equal(r.serverSettings, other.serverSettings)
}

// cost returns for how many visits it counts that a point has no better route.
func (r route) cost() int {
	switch {
	case r.isExplored:
		return 0
	case xslices.Count(r.lines, Fault.hasEvent) == 1: // a crash at another point, which may reach a state that no single crash does
		return secondCrashCost
	}
	return unlikelyCost // most faults of other trials have nothing to do with the point, and several crashes rarely repeat
}

// A visit is the line of a trial that waits for a crash point, and the route that is to lead there.
type visit struct {
	line Fault
	route
}

// knownPoint is what a hunt has learned about a crash point since it was begun or resumed.
type knownPoint struct {
	nemesis.CrashPoint
	routes  []route
	pending int // visits in the trials that are under way
	// misses counts the visits that have not reached the point, or have repeated a finding. Without them, the point
	// could have the fewest visits for ever.
	misses int
}

// lastDurableOp returns the last operation that a power loss at the point keeps. Points that share it leave similar
// files, so the first visits go to points that do not.
func (p *knownPoint) lastDurableOp() systems.FileOp {
	if p.Op.Kind == systems.FileSync {
		return p.Previous
	}
	return p.Op
}

// pointCollector takes the crash points of one trial. It keeps one report of a point for each change in the schedule.
type pointCollector struct {
	mu      sync.Mutex
	seen    map[nemesis.PointReached]bool
	reached []nemesis.PointReached
}

func (c *pointCollector) add(p nemesis.PointReached) {
	key := nemesis.PointReached{CrashPoint: p.CrashPoint, ScriptTime: p.ScriptTime}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.seen[key] {
		c.seen[key] = true
		c.reached = append(c.reached, p)
	}
}

func serverSettingsIn(flags []Flag) []Flag {
	return xslices.Filter(flags, func(f Flag) bool { return f.Name == "set" })
}

// moveAt returns the lines of the move that is under way at a time of a schedule.
func moveAt(lines []Fault, at time.Duration) (move []Fault) {
	for _, line := range lines {
		switch {
		case !line.awaitsRecovery():
			move = append(move, line)
		case line.At > at:
			return move
		default:
			move = nil
		}
	}
	return move
}

// routeTo returns the lines of a played schedule that had begun when a point was reached, from the beginning of their move.
func routeTo(p nemesis.PointReached, played []Fault, flags []Flag) route {
	r := route{PointReached: p, serverSettings: serverSettingsIn(flags)}
	begun := xslices.Filter(moveAt(played, p.ScriptTime), func(line Fault) bool { return line.At <= p.ScriptTime })
	for i, line := range begun {
		if !line.hasEvent() || slices.ContainsFunc(begun[i:], Fault.awaitsEvent) { // otherwise its event may have come only later
			r.lines = append(r.lines, line)
		}
	}
	begin := p.ScriptTime
	if len(r.lines) > 0 {
		begin = r.lines[0].At
	}
	r.lines = shiftLines(r.lines, -begin)
	r.ScriptTime -= begin
	return r
}

// addRoute keeps a route that is new. One point may stand for several steps of a server, such as saving its own snapshot
// and saving the leader's, and only different routes lead to all of them.
//
// A server also passes some points every few seconds, whatever the faults are. So the routes after which the point came
// soonest are first, since they most likely caused it. The chance routes, which did not come from exploring, are last.
func (p *knownPoint) addRoute(r route) {
	if len(r.faults()) > maxRouteFaults || slices.ContainsFunc(p.routes, r.isLike) {
		return
	}
	all := append(p.routes, r)
	if likely := xslices.Filter(all, func(r route) bool { return r.cost() < unlikelyCost }); len(likely) > 0 {
		all = likely
	}
	explored := xslices.Filter(all, func(r route) bool { return r.isExplored })
	chance := xslices.Filter(all, func(r route) bool { return !r.isExplored })
	slices.SortStableFunc(explored, func(a, b route) int { return cmp.Compare(a.Delay, b.Delay) })
	p.routes = slices.Concat(explored[:min(len(explored), maxExploredRoutes)], chance[max(0, len(chance)-maxChanceRoutes):])
}

// A Crash is a kill or a power loss at a crash point.
type Crash struct {
	nemesis.CrashPoint
	PowerLoss bool `json:"power_loss"`
}

// crashOf returns the crash of a line that waits for a crash point, or nil.
func crashOf(line Fault) *Crash {
	step := line.step()
	point, ok := step.CrashPoint()
	if !ok || !causesCrashRecovery(step.Fault()) {
		return nil
	}
	return &Crash{point, step.Fault().Traits().Any(histories.CutsPower)}
}

// suspectCrash returns the crash that probably led to a finding, or nil. That is the one in the move of the last
// suspect, or else the only one.
func suspectCrash(lines, suspects []Fault) *Crash {
	crashes := xslices.Filter(suspects, func(f Fault) bool { return crashOf(f) != nil })
	if len(crashes) == 0 {
		return nil
	}
	last := crashes[len(crashes)-1]
	if len(crashes) > 1 && !slices.Contains(upTo(lines, last), suspects[len(suspects)-1]) {
		return nil
	}
	return crashOf(last)
}

// learnPoints takes the points that a trial has reached, and counts its visits.
func (h *Hunt) learnPoints(t Trial, o *trialOutcome) {
	for _, reached := range o.reached {
		p := h.knownPoint(reached.CrashPoint)
		if p == nil && len(h.points) < maxCrashPoints {
			p = &knownPoint{CrashPoint: reached.CrashPoint}
			h.points = append(h.points, p)
		}
		if p == nil {
			continue
		}
		o.covered.addPoint(PointCoverage{CrashPoint: p.CrashPoint})
		r := routeTo(reached, o.played, t.Flags)
		r.isExplored = t.isCrashTrial && !slices.ContainsFunc(moveAt(t.Faults, reached.ScriptTime), Fault.awaitsEvent)
		p.addRoute(r)
	}
	for _, line := range o.played { // which has a line with an event only if the event came
		if c := crashOf(line); c != nil && c.PowerLoss {
			o.covered.addPoint(PointCoverage{CrashPoint: c.CrashPoint, PowerLosses: 1})
		} else if c != nil {
			o.covered.addPoint(PointCoverage{CrashPoint: c.CrashPoint, Kills: 1})
		}
	}
	for _, v := range t.visits {
		p := h.knownPoint(v.CrashPoint)
		p.pending--
		if v.line.At < scheduleEnd(o.played) && !slices.Contains(o.played, v.line) {
			p.misses++
			p.routes = slices.DeleteFunc(p.routes, v.isLike) // a later trial may find it again
		}
	}
}

func (h *Hunt) knownPoint(point nemesis.CrashPoint) *knownPoint {
	return xslices.Find(h.points, func(p *knownPoint) bool { return p.CrashPoint == point })
}

// visitsOf returns how often a point has been visited, with the visits that are under way.
func (h *Hunt) visitsOf(p *knownPoint) int {
	return h.state.Covered.crashesAt(p.CrashPoint) + p.pending + p.misses
}

// nextPoint returns the point with the fewest visits among those with a usable route, and one such route. It returns nil if
// there is none.
func (h *Hunt) nextPoint(rng *rand.Rand, isUsable func(route) bool) (*knownPoint, route) {
	points := slices.Clone(h.points)
	rng.Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
	visits := map[*knownPoint]int{}
	visitsOfState := map[systems.FileOp]int{}
	for _, p := range points {
		visits[p] = h.visitsOf(p)
		visitsOfState[p.lastDurableOp()] += visits[p]
		if len(p.routes) > 0 {
			visits[p] += p.routes[0].cost()
		}
	}
	slices.SortStableFunc(points, func(a, b *knownPoint) int {
		return cmp.Or(cmp.Compare(visits[a], visits[b]), cmp.Compare(visitsOfState[a.lastDurableOp()], visitsOfState[b.lastDurableOp()]))
	})
	for _, p := range points {
		usable := xslices.Filter(p.routes, isUsable)
		switch {
		case len(usable) == 0 || h.state.hasFindingAt(p.CrashPoint):
		case p.pending > 0 && !usable[0].isExplored: // all visits would go there if it is the only point, and might all miss
		case visitsOfState[p.lastDurableOp()] == 0:
			return p, usable[0]
		default:
			return p, pickRandom(rng, usable)
		}
	}
	return nil, route{}
}

// isCrashTrial reports whether the nth trial is one. Every other trial is, and two of three while some explored point is new.
func (h *Hunt) isCrashTrial(n int) bool {
	if slices.ContainsFunc(h.points, func(p *knownPoint) bool { return len(p.routes) > 0 && p.routes[0].isExplored && h.visitsOf(p) == 0 }) {
		return n%3 != 2
	}
	return n%2 == 0 && len(h.points) > 0
}

// hasFindingAt reports whether a finding has a crash point. More crashes there would end their trials early, or hide other anomalies.
func (s *State) hasFindingAt(point nemesis.CrashPoint) bool {
	return slices.ContainsFunc(s.Findings, func(f *Finding) bool { return f.CrashAt != nil && f.CrashAt.CrashPoint == point })
}
