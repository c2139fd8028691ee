package reference

import (
	"math/bits"
	"slices"
)

// stepSet has a bit for each step of an election.
type stepSet uint64

func oneStep(step int) stepSet { return 1 << step }

func stepsFrom(step int) stepSet { return ^stepSet(0) << step }

func stepsBetween(from, before int) stepSet { return stepsFrom(from) &^ stepsFrom(before) }

func (s stepSet) has(step int) bool { return s&oneStep(step) != 0 }

func (s stepSet) count() int { return bits.OnesCount64(uint64(s)) }

// leaderTerm is what an instance does from an election to its next one, or to its death.
type leaderTerm struct {
	instance       int
	began, noticed int
	// attacked has the steps in which the instance was killed or paused.
	role, asleep, attacked stepSet
	work                   []workItem
	wasKilled, endsUnseen  bool
	// lasts has the steps of the role, and the steps up to its last work that disturbed another instance.
	lasts stepSet
}

type workItem struct{ step, token int }

func (r leaderTerm) activeSteps() stepSet { return r.lasts &^ r.asleep }

func (r leaderTerm) workSteps() (steps stepSet) {
	for _, p := range r.work {
		steps |= oneStep(p.step)
	}
	return steps
}

// ElectionTruth is what is true of one course of events. Lengths are in steps.
type ElectionTruth struct {
	// Overlapped is set if two instances acted as leader at once, and Longest is the longest overlap.
	Overlapped bool
	Longest    int
	// Unfenced is set if tokens do not excuse the overlap of some two. LongestUnfenced is for how long such two acted
	// together.
	Unfenced        bool
	LongestUnfenced int
	// DoubleWork is set if a replaced leader worked on, or an instance that was never elected. LongestDoubleWork is for how long it had then overlapped with
	// its successor.
	DoubleWork        bool
	LongestDoubleWork int
	// EndsInOverlap is set if two act as leader in the last step, and Interrupted if a kill or a pause ended an overlap
	// for good.
	EndsInOverlap, Interrupted bool
	// LongestHealed is for how long two leaders acted together, if a cut of either, or of no named instance, was healed
	// in that time.
	LongestHealed int
}

func truthOfCourse(reigns []leaderTerm, cuts []cut, end int) (truth ElectionTruth) {
	slices.SortStableFunc(reigns, func(a, b leaderTerm) int { return a.noticed - b.noticed })
	for i := range reigns {
		reigns[i].lasts = lastingSteps(reigns[i], reigns) &^ stepsFrom(end)
	}
	contested := contestedSteps(reigns)
	for i, next := range reigns {
		for _, old := range reigns[:i] {
			truth.addPair(old, next, contested)
			if slices.ContainsFunc(cuts, func(c cut) bool { return c.isHealedBetween(old, next) }) {
				truth.LongestHealed = max(truth.LongestHealed, (old.activeSteps() & next.activeSteps()).count())
			}
		}
	}
	truth.EndsInOverlap = contested.has(end - 1)
	return truth
}

func (c cut) isHealedBetween(old, next leaderTerm) bool {
	hitsOne := c.instance == unnamed || c.instance == old.instance || c.instance == next.instance
	return hitsOne && (old.activeSteps() & next.activeSteps()).has(c.healed)
}

// lastingSteps returns leaderTerm.lasts. Work without the role disturbs an instance that has the role.
// Where none has, it disturbs one that has worked since the piece before it.
func lastingSteps(r leaderTerm, all []leaderTerm) stepSet {
	var othersLead, othersWork stepSet
	for _, other := range all {
		if other.instance != r.instance {
			othersLead |= other.role &^ other.asleep
			othersWork |= other.workSteps()
		}
	}
	lasts := r.role
	for i, p := range r.work {
		var since stepSet
		if i > 0 && !r.role.has(r.work[i-1].step) {
			since = stepsBetween(r.work[i-1].step, p.step)
		}
		if othersLead.has(p.step) || (since&othersWork != 0 && since&othersLead == 0) {
			lasts |= stepsBetween(r.began, p.step)
		}
	}
	return lasts
}

func (t *ElectionTruth) addPair(old, next leaderTerm, contested stepSet) {
	together := old.activeSteps() & next.activeSteps()
	if together|old.workSteps()&next.activeSteps()|next.workSteps()&old.activeSteps() == 0 {
		return
	}
	t.Overlapped = true
	t.Longest = max(t.Longest, extendThroughAdjacent(together, contested).count())
	if after := bits.Len64(uint64(together)); after > 0 && !contested.has(after) && (old.attacked | next.attacked).has(after) {
		t.Interrupted = true
	}
	if !isFenced(old, next) {
		t.Unfenced = true
		t.LongestUnfenced = max(t.LongestUnfenced, together.count())
	}
	if !next.lacksToken() && next.fencingToken() < old.fencingToken() && next.workSteps()&old.lasts != 0 { // by its token, next is the replaced one
		t.DoubleWork = true
	}
	for _, p := range old.work {
		if len(next.work) > 0 && (next.lasts.has(p.step) || p.step > next.work[0].step || next.role == 0) {
			t.DoubleWork = true
			t.LongestDoubleWork = max(t.LongestDoubleWork, (together &^ stepsFrom(p.step)).count())
		}
	}
}

// isFenced reports whether a resource could refuse one of two leaders.
func isFenced(old, next leaderTerm) bool {
	oldToken, nextToken := old.fencingToken(), next.fencingToken()
	if oldToken == 0 || nextToken == 0 {
		return false
	}
	if nextToken < oldToken { // then next must have learned of its election late, and be seen to give up first
		return !next.lacksToken() && !next.wasKilled && !next.endsUnseen && next.role|next.workSteps() < old.role && !next.role.has(lastStep)
	}
	return oldToken < nextToken && !slices.ContainsFunc(old.work, func(p workItem) bool { return p.token == 0 && next.lasts.has(p.step) })
}

const lastStep = 63

func (r leaderTerm) lacksToken() bool {
	return slices.ContainsFunc(r.work, func(p workItem) bool { return p.token == 0 })
}

// fencingToken returns the one token that a generated term has, or 0.
func (r leaderTerm) fencingToken() (token int) {
	for _, p := range r.work {
		token = max(token, p.token)
	}
	return token
}

// contestedSteps counts the leaders of each step, and returns the steps with two or more.
func contestedSteps(reigns []leaderTerm) (contested stepSet) {
	var led stepSet
	for _, r := range reigns {
		contested |= led & r.activeSteps()
		led |= r.activeSteps()
	}
	return contested
}

// extendThroughAdjacent returns some steps, and all of others that hang together with them.
func extendThroughAdjacent(steps, others stepSet) stepSet {
	for range lastStep {
		steps |= (steps<<1 | steps>>1) & others
	}
	return steps
}
