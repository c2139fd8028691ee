package hunt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// About half of the trials on real servers are crash trials. Their moves are visits: each repeats a route to a crash point,
// crashes the node there, and gives the damage a chance to show. The other trials keep all kinds of faults, and also
// report the points that they pass.

// aftermath is what follows a crash at a point. A healthy leader would repair most damage before any client sees it.
type aftermath int

const (
	onlyRestart aftermath = iota
	// letLead makes the node the leader after it has caught up, so that clients see what it has in memory.
	letLead
	// removeRepairers takes away all nodes that were up at the crash. The node then forms a majority with those that
	// were away, and must not have forgotten what it had promised.
	removeRepairers
)

// The visits of a point go through both lists in turn. Their lengths have no common divisor, so all pairs come.
var (
	aftermaths     = []aftermath{removeRepairers, letLead, removeRepairers, onlyRestart}
	visitCutsPower = []bool{true, false, true}
)

// explored is the name under which scheduleGenerator.tried counts the moves that explore.
const explored = "exploration"

// canVisitPoints reports whether the hunt can see crash points, and crash a node there.
func (d *scheduleGenerator) canVisitPoints() bool {
	return d.disks && !d.traits.Cheap && d.settings.Shape.Equipment.Lacks(systems.Disks) == nil && len(d.crashFaults(nemesis.AtNode)) > 0
}

// generateCrashTrial gives a trial the schedule of a crash trial. Its first move explores, and so do the others if
// no point is known. Settings change what a server does with its files, so each set of them is explored in all ways.
func (h *Hunt) generateCrashTrial(d *scheduleGenerator, t *Trial, moves int) {
	isUsable := func(r route) bool { return h.isUsableRoute(d, r, t.Flags) }
	explorations := d.explorations()
	withSettings := explored + " with" + formatFlags(serverSettingsIn(t.Flags))
	for n := range moves - 1 {
		var point *knownPoint
		var to route
		if n > 0 {
			point, to = h.nextPoint(d.rng, isUsable)
		}
		if point == nil {
			t.Faults = d.appendMove(t.Faults, explorations[d.tried[withSettings]%len(explorations)]())
			d.tried[withSettings]++
			d.tried[explored]++
			continue
		}
		t.Faults = d.appendMove(t.Faults, d.visitMove(to, h.visitsOf(point)-point.misses))
		for _, line := range slices.Backward(t.Faults) {
			if crashOf(line) != nil {
				t.visits = append(t.visits, visit{line, to})
				break
			}
		}
		point.pending++
	}
	if crashes := d.crashFaults(nemesis.AtAll); len(crashes) > 0 { // which shows what the visits have left on the disks
		t.Faults = d.appendMove(t.Faults, d.singleFaultMove(d.pickCrash(crashes, true)))
	}
	t.Faults = d.endSchedule(t.Faults)
	t.isCrashTrial = true
}

// isUsableRoute reports whether a trial with some flags can repeat a route, without a crash that has led to a finding.
func (h *Hunt) isUsableRoute(d *scheduleGenerator, r route, flags []Flag) bool {
	lacksSetting := slices.ContainsFunc(r.serverSettings, func(f Flag) bool { return !slices.Contains(flags, f) })
	steps, err := nemesis.ParseSteps([]byte(Trial{Faults: r.lines}.scheduleText()), "", d.settings)
	lacksRole := func(p nemesis.CrashPoint) bool { return p.Role == string(nemesis.AtFollower) && d.replicaCount() < 2 }
	return !lacksSetting && !lacksRole(r.CrashPoint) && err == nil && !slices.ContainsFunc(steps, func(step nemesis.Step) bool {
		point, hasPoint := step.CrashPoint()
		isPossible := slices.ContainsFunc(d.possible, func(f nemesis.Fault) bool { return f.Name() == step.Fault().Name() && d.canOverlap(f) })
		return (step.Awaits() == "" && !isPossible) || (hasPoint && (lacksRole(point) || h.state.hasFindingAt(point)))
	})
}

// explorations returns moves that make nodes catch up, vote, repair their logs and recover. The first reaches most points.
func (d *scheduleGenerator) explorations() (moves []func() []Fault) {
	add := func(faults []nemesis.Fault, move func(nemesis.Fault) []Fault) {
		if len(faults) > 0 {
			moves = append(moves, func() []Fault { return move(d.pickWeighted(faults)) })
		}
	}
	stoppers := d.followerStoppingFaults()
	var deposers []nemesis.Fault
	if d.failsOver() {
		deposers = filterFaults(d.possible, func(f nemesis.Fault) bool { return f.Deposes() && d.canOverlap(f) })
	}
	add(filterFaults(stoppers, causesCrashRecovery), d.absenceOverTermsMove)
	add(filterFaults(deposers, onNetwork), d.deposeMove)
	add(d.crashFaults(nemesis.AtNode), func(f nemesis.Fault) []Fault { return []Fault{d.openingLine(), {0, timeStep, f.Name()}} })
	add(filterFaults(stoppers, onNetwork), d.absenceOverTermsMove)
	add(filterFaults(deposers, causesCrashRecovery), d.deposeMove)
	add(stoppers, d.absenceMove)
	return moves
}

// absenceMove takes a follower away for long enough to fall far behind. The first absence of a hunt is short, since
// the length of a failover is only a guess then.
func (d *scheduleGenerator) absenceMove(f nemesis.Fault) []Fault {
	back := d.randomDuration(2, 3)
	if d.tried[explored] > 0 {
		back *= pickRandom(d.rng, []time.Duration{1, 2, 2, 4})
	}
	return []Fault{d.openingLine(), {0, min(back, maxAbsence), f.Name() + " " + d.shuffledFollowers()[0]}}
}

// absenceOverTermsMove also restarts the leader at the beginning of the absence, so the follower misses a new term.
func (d *scheduleGenerator) absenceOverTermsMove(f nemesis.Fault) []Fault {
	move := d.absenceMove(f)
	if killers := d.crashFaults(nemesis.AtLeader); len(killers) > 0 {
		move = append(move, Fault{timeStep, timeStep, d.pickWeighted(killers).Name()}, d.awaitWrite(3*timeStep))
	}
	return move
}

// pickCrash picks a power loss or a kill, or else the other.
func (d *scheduleGenerator) pickCrash(crashes []nemesis.Fault, powerLoss bool) nemesis.Fault {
	if some := filterFaults(crashes, func(f nemesis.Fault) bool { return f.Traits().Any(histories.CutsPower) == powerLoss }); len(some) > 0 {
		crashes = some
	}
	return d.pickWeighted(crashes)
}

// awaitWrite returns a line that waits for a write, but not for long, since too few nodes may be up.
func (d *scheduleGenerator) awaitWrite(at time.Duration) Fault {
	return Fault{at, min(d.writeTimeout, 8*d.failover), nemesis.Written.Await()}
}

// visitMove returns the nth visit of the point at the end of a route.
func (d *scheduleGenerator) visitMove(r route, nth int) []Fault {
	then := aftermaths[nth%len(aftermaths)]
	lead := d.randomDuration(0.3, 1) // for which other followers miss writes before the crash
	move := shiftLines(r.lines, lead)
	at := r.ScriptTime + lead
	isInForce := func(line Fault) bool { return line.isInForceAt(at) }
	if then != onlyRestart && !slices.ContainsFunc(move, isInForce) {
		away := at - lead
		if len(move) > 0 { // an earlier kill could leave no majority for the route's own failover
			away = max(away, move[len(move)-1].At)
		}
		move = append(move, d.otherFollowersAway(r.Node, away, at-away+timeStep)...)
	}

	// The wait begins just before the route's last change, which the node may answer at once. The clock then
	// stops until the crash, so the faults in force last until then.
	armed := at - timeStep
	if slices.ContainsFunc(move, func(line Fault) bool { return line.isAwait() && line.At >= armed }) {
		armed = at
	}
	crash := d.pickCrash(d.crashFaults(nemesis.AtNode), visitCutsPower[nth%len(visitCutsPower)])
	limit := min(2*r.Delay+5*d.failover, d.writeTimeout).Round(timeStep)
	crashed := at + timeStep
	after, othersBack := d.aftermathLines(then, r.Role, crashed+timeStep)
	for i, line := range move {
		if isInForce(line) {
			move[i].For = othersBack - line.At
		}
	}
	return inOrder(slices.Concat(move, []Fault{
		{armed, 5 * timeStep, fmt.Sprintf("%s on %v #1 within %v", crash.Name(), r.CrashPoint, limit)},
		{crashed, limit + d.writeTimeout, nemesis.Triggered.Await()},
	}, after))
}

// hasRoles reports whether the nodes differ, as Kafka's brokers and controllers do. A majority of them means nothing.
func (d *scheduleGenerator) hasRoles() bool { return d.settings.Shape.Roles != systems.RoleSizes{} }

// otherFollowersAway kills as many followers besides a node as leave a majority, so that every write needs that node.
func (d *scheduleGenerator) otherFollowersAway(node string, at, length time.Duration) []Fault {
	if len(d.followerStoppingFaults()) == 0 || d.hasRoles() {
		return nil
	}
	others := slices.DeleteFunc(d.shuffledFollowers(), func(name string) bool { return name == node })
	kill := d.pickCrash(d.crashFaults(nemesis.AtNode), false)
	return []Fault{{at, length, kill.Name() + " " + strings.Join(others[:(d.replicaCount()-1)/2], " ")}}
}

// aftermathLines returns the lines that follow the crash of a node with some role, from a time on. othersBack is when
// the faults end that were in force at the crash.
func (d *scheduleGenerator) aftermathLines(then aftermath, role string, at time.Duration) (lines []Fault, othersBack time.Duration) {
	catchesUp := then == letLead && role != string(nemesis.AtLeader)
	var removers []nemesis.Fault
	if !catchesUp && !d.hasRoles() {
		removers = d.crashFaults(nemesis.AtAll) // which hit only the nodes that are up
	}
	if len(removers) == 0 && role != string(nemesis.AtLeader) {
		removers = d.stoppingFaults(nemesis.AtLeader)
	}
	if then == onlyRestart || len(removers) == 0 || len(d.followerStoppingFaults()) == 0 || !d.failsOver() {
		return []Fault{d.awaitWrite(at + 5*timeStep)}, at + 6*timeStep
	}
	if catchesUp {
		lines = append(lines, d.awaitWrite(at+5*timeStep))
		at += 5*timeStep + d.randomDuration(0.05, 0.3)
	}
	reads := d.randomDuration(0.3, 0.8) // for clients to see the state of the new leader
	return append(lines, Fault{at, 6*timeStep + reads, d.pickCrash(removers, false).Name()}, d.awaitWrite(at+6*timeStep)), at + timeStep
}
