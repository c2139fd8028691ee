package hunt

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A bug of recovery often needs a crash between two operations on files, such as a rename and the next sync. A crash at
// a random time rarely falls there, and real servers allow few crashes. So every trial reports the crash points that its
// nodes have passed, and the hunt remembers the faults that led to each. crash_moves.go then visits the points in turn.

const (
	// maxCrashPoints is a limit for servers whose files have random names.
	maxCrashPoints = 300
	// maxRoutes is how many different routes to a point are kept, and maxRouteFaults how many faults each may have.
	maxRoutes, maxRouteFaults = 8, 5
	// missCost is for how many crashes a visit counts that has not reached its point, or has repeated a finding. Such a
	// point would otherwise have the fewest crashes for ever.
	missCost = 2
)

// A route is the beginning of a move, after which a node has passed a crash point.
type route struct {
	nemesis.PointReached // its ScriptTime counts from the beginning of the move
	lines                []Fault
	// serverSettings are the flags --set of its trial. For example, a server may need one to take snapshots.
	serverSettings []Flag
}

// faults returns the route's lines without their times.
func (r route) faults() (all []string) {
	for _, line := range r.lines {
		if !line.isAwait() {
			all = append(all, line.What)
		}
	}
	return all
}

// knownPoint is what a hunt has learned about a crash point since it was begun or resumed.
type knownPoint struct {
	nemesis.CrashPoint
	routes  []route
	pending int // visits in the trials that are under way
	misses  int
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

// routeTo returns the lines of a played schedule that had begun when a point was reached, from the beginning of their move.
func routeTo(p nemesis.PointReached, played []Fault, flags []Flag) route {
	r := route{PointReached: p, serverSettings: slices.DeleteFunc(slices.Clone(flags), func(f Flag) bool { return f.Name != "set" })}
	var begin time.Duration
	for i, line := range played {
		switch {
		case line.At > p.ScriptTime:
		case line.awaitsRecovery():
			begin = line.At
			r.lines = nil
		case line.hasEvent() && !slices.ContainsFunc(played[i:], func(f Fault) bool { return f.awaitsEvent() && f.At <= p.ScriptTime }):
			// Its event may have come only later.
		default:
			r.lines = append(r.lines, line)
		}
	}
	r.lines = shiftLines(r.lines, -begin)
	r.ScriptTime -= begin
	return r
}

// addRoute keeps the shortest routes that differ in their faults.
func (p *knownPoint) addRoute(r route) {
	isSame := func(old route) bool {
		return slices.Equal(old.faults(), r.faults()) && slices.Equal(old.serverSettings, r.serverSettings)
	}
	if len(r.faults()) > maxRouteFaults || slices.ContainsFunc(p.routes, isSame) {
		return
	}
	p.routes = slices.Insert(p.routes, 0, r) // so the oldest of the longest is dropped
	slices.SortStableFunc(p.routes, func(a, b route) int { return cmp.Compare(max(2, len(a.faults())), max(2, len(b.faults()))) })
	p.routes = p.routes[:min(len(p.routes), maxRoutes)]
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
	crashes := slices.DeleteFunc(slices.Clone(suspects), func(f Fault) bool { return crashOf(f) == nil })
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
		if p != nil {
			p.addRoute(routeTo(reached, o.played, t.Flags))
			o.covered.addPoint(PointCoverage{CrashPoint: p.CrashPoint})
		}
	}
	for _, line := range o.played { // which has a line with an event only if the event came
		if c := crashOf(line); c != nil && c.PowerLoss {
			o.covered.addPoint(PointCoverage{CrashPoint: c.CrashPoint, PowerLosses: 1})
		} else if c != nil {
			o.covered.addPoint(PointCoverage{CrashPoint: c.CrashPoint, Kills: 1})
		}
	}
	for _, line := range t.visits {
		p := h.knownPoint(crashOf(line).CrashPoint)
		p.pending--
		if line.At < scheduleEnd(o.played) && !slices.Contains(o.played, line) {
			p.misses++
		}
	}
}

func (h *Hunt) knownPoint(point nemesis.CrashPoint) *knownPoint {
	if i := slices.IndexFunc(h.points, func(p *knownPoint) bool { return p.CrashPoint == point }); i >= 0 {
		return h.points[i]
	}
	return nil
}

// visitsOf returns how often a point has been visited, with the visits that are under way.
func (h *Hunt) visitsOf(p *knownPoint) int {
	return h.state.Covered.crashesAt(p.CrashPoint) + p.pending + missCost*p.misses
}

// nextPoint returns the point with the fewest visits among those with a usable route, and one such route. It returns nil if
// there is none.
func (h *Hunt) nextPoint(rng *rand.Rand, isUsable func(route) bool) (*knownPoint, route) {
	points := slices.Clone(h.points)
	rng.Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
	slices.SortStableFunc(points, func(a, b *knownPoint) int { return cmp.Compare(h.visitsOf(a), h.visitsOf(b)) })
	for _, p := range points {
		if h.state.hasFindingAt(p.CrashPoint) {
			continue
		}
		usable := slices.DeleteFunc(slices.Clone(p.routes), func(r route) bool { return !isUsable(r) })
		if len(usable) > 0 {
			return p, pickRandom(rng, usable)
		}
	}
	return nil, route{}
}

// hasFindingAt reports whether a finding has a crash point. More crashes there would end their trials early, or hide other anomalies.
func (s *State) hasFindingAt(point nemesis.CrashPoint) bool {
	return slices.ContainsFunc(s.Findings, func(f *Finding) bool { return f.CrashAt != nil && f.CrashAt.CrashPoint == point })
}
