package reference

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// maxCourses keeps a drawn election small enough to enumerate.
const maxCourses = 400

// DrawElection draws what three instances do, and how well that is recorded.
func DrawElection(rng *rand.Rand) Election {
	for {
		e := drawActions(rng)
		switch rng.IntN(6) {
		case 0, 1:
			e.blurTimes(rng)
		case 2:
			e.loseResignations()
		case 3:
			e.loseFirstElection()
		}
		if e.isPolled || !e.hasResignation() {
			e.allowSilentEnds()
		}
		if rng.IntN(6) == 0 {
			e.ClockError = ElectionRound
		}
		if count := e.countCourses(); count > 0 && count <= maxCourses {
			e.drawCuts(rng)
			return e
		}
	}
}

// drawCuts cuts off and heals some instances, whatever their roles.
func (e *Election) drawCuts(rng *rand.Rand) {
	for instance := unnamed; instance < instanceCount; instance++ {
		if rng.IntN(5) == 0 {
			began := rng.IntN(e.end - 1)
			e.cuts = append(e.cuts, cut{instance: instance, began: began, healed: began + 1 + rng.IntN(e.end-began-1)})
		}
	}
}

// instanceState is the true state of an instance.
type instanceState struct {
	hasRole, isPaused, isDead bool
	token                     int
}

func drawActions(rng *rand.Rand) (e Election) {
	rounds := 5 + rng.IntN(9)
	e.end = rounds*ElectionRound - 1
	hasTokens := rng.IntN(3) > 0
	rudeness := []int{3, 15, 40}[rng.IntN(3)]
	var players [instanceCount]instanceState
	elections := 0
	for round := range rounds {
		for i := range players {
			p := &players[i]
			isTaken := slices.ContainsFunc(players[:], func(other instanceState) bool { return other.hasRole && !other.isPaused })
			step := round*ElectionRound + i
			h := timedAction{action: p.randomAction(rng, isTaken, rudeness), earliest: step, latest: step}
			if h.action == leads {
				elections++
				p.token = []int{elections, elections, elections, elections, 1}[rng.IntN(5)]
			}
			if h.action == works && hasTokens && rng.IntN(12) > 0 {
				h.token = p.token
			}
			if h.action != "" {
				e.actions[i] = append(e.actions[i], h)
			}
		}
	}
	return e
}

// randomAction performs a random action, or none. rudeness is the chance in percent that the instance
// ignores another leader.
func (p *instanceState) randomAction(rng *rand.Rand, isTaken bool, rudeness int) action {
	switch chance := rng.IntN(100); {
	case (p.isDead || p.isPaused) && chance < 50:
	case p.isDead:
		p.isDead = false
		return returns
	case p.isPaused:
		p.isPaused = false
		return wakes
	case chance < 1 || (p.hasRole && chance < 5):
		*p = instanceState{isDead: true, token: p.token}
		return dies
	case chance < 2 || (p.hasRole && chance < 13):
		p.isPaused = true
		return sleeps
	case p.hasRole && chance < 38:
		p.hasRole = false
		return resigns
	case p.hasRole && chance < 90, !p.hasRole && rng.IntN(300) < rudeness:
		return works
	case p.hasRole:
		return claims
	case (!isTaken && chance < 60) || rng.IntN(100) < rudeness:
		p.hasRole = true
		return leads
	}
	return ""
}

// blurTimes makes the times as imprecise as a poller would record them. No action is blurred over its
// neighbour, except that an election may be noticed only with the work that follows it.
func (e *Election) blurTimes(rng *rand.Rand) {
	e.isPolled = true
	for _, all := range e.actions {
		after := -1
		for i := range all {
			h := &all[i]
			before := e.end
			if i+1 < len(all) {
				before = all[i+1].earliest
			}
			if h.action == leads && i+1 < len(all) && all[i+1].action == works {
				before++
			}
			for h.earliest-ElectionRound > after && rng.IntN(3) == 0 {
				h.earliest -= ElectionRound
			}
			for h.latest+ElectionRound < before && rng.IntN(3) == 0 {
				h.latest += ElectionRound
			}
			after = h.latest
		}
	}
}

// loseResignations removes the resignations from the record, as if the recorder could not see them.
// Work is then a sign of the role.
func (e *Election) loseResignations() {
	for i, all := range e.actions {
		e.actions[i] = slices.DeleteFunc(all, func(h timedAction) bool { return h.action == resigns })
	}
}

// loseFirstElection takes away the first line of an instance, if the next one shows that it is missing. A resignation
// shows that only if no other election is recorded in the first second, since a standby may otherwise have printed it.
func (e *Election) loseFirstElection() {
	isEarlyElection := func(h timedAction) bool { return h.action == leads && h.latest*ElectionStepMS <= 1000 }
	for i, all := range e.actions {
		others := slices.Concat(slices.Concat(e.actions[:i]...), slices.Concat(e.actions[i+1:]...))
		if len(all) > 1 && all[0].action == leads && all[1].action == resigns && !slices.ContainsFunc(slices.Concat(others, all[1:]), isEarlyElection) {
			all[0] = timedAction{action: leads, earliest: i, latest: all[1].latest, isMissing: true}
			return
		}
	}
}

// hasResignation reports whether the record has both ends of some role.
func (e *Election) hasResignation() bool {
	for _, all := range e.actions {
		for i, h := range all {
			if h.action == resigns && !h.isMissing && !all[i-1].isMissing {
				return true
			}
		}
	}
	return false
}

// allowSilentEnds lets a role end unseen, at any time between its last sign and the next election or the end.
func (e *Election) allowSilentEnds() {
	for instance, all := range e.actions {
		for i, h := range slices.Backward(all) {
			isLast := i+1 == len(all)
			if !hasRoleAfter(all[:i+1]) || (!isLast && all[i+1].action != leads) {
				continue
			}
			end := timedAction{action: resigns, earliest: h.earliest, latest: e.end + 2*ElectionRound, isMissing: true}
			e.actions[instance] = slices.Insert(slices.Clone(e.actions[instance]), i+1, end)
		}
	}
}

func hasRoleAfter(all []timedAction) (hasRole bool) {
	for _, h := range all {
		hasRole = h.action == leads || (hasRole && h.action != resigns && h.action != dies)
	}
	return hasRole
}

// Story returns the record in the notation of package script.
func (e Election) Story(withTokens bool) string {
	lines := []string{"0s members a b c role=instance"}
	for i, all := range e.actions {
		// Backwards, so that work comes before an election that is noticed in the same step.
		for _, h := range slices.Backward(all) {
			if !withTokens {
				h.token = 0
			}
			lines = append(lines, e.linesOf(h, "abc"[i:i+1])...)
		}
	}
	for _, c := range e.cuts {
		lines = append(lines, c.scriptLines()...)
	}
	return strings.Join(append(lines, fmt.Sprintf("%dms final-reads settled=true", e.end*ElectionStepMS)), "; ")
}

func (c cut) scriptLines() []string {
	fault := "split"
	if c.instance != unnamed {
		fault = "isolate " + "abc"[c.instance:c.instance+1]
	}
	return []string{
		fmt.Sprintf("%dms start-%s", c.began*ElectionStepMS+1, fault),
		fmt.Sprintf("%dms stop-%s", c.healed*ElectionStepMS+1, fault),
	}
}

func (e Election) linesOf(h timedAction, node string) []string {
	earliest, latest := h.earliest*ElectionStepMS, h.latest*ElectionStepMS
	line := fmt.Sprintf("%dms %s %s", latest, node, h.action)
	switch {
	case h.isMissing, h.action == claims && !e.isPolled && e.hasResignation():
		return nil
	case slices.Contains([]action{sleeps, wakes, dies, returns}, h.action):
		return []string{fmt.Sprintf("%dms %s %s", earliest, h.action, node), fmt.Sprintf("%dms %s %s", latest, h.action, node)}
	case h.action == leads:
		line += fmt.Sprint(" epoch=", h.latest)
	case h.token > 0:
		line += fmt.Sprint(" token=", h.token)
	}
	if e.isPolled {
		line += fmt.Sprintf(" earliest=%dms", earliest)
	}
	return []string{line}
}

// IsExact reports whether the record leaves nothing open.
func (e Election) IsExact() bool {
	lacksLine := slices.ContainsFunc(slices.Concat(e.actions[:]...), func(h timedAction) bool { return h.isMissing })
	return !e.isPolled && !lacksLine && e.ClockError == 0 && e.hasResignation()
}
