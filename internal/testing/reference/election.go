package reference

import (
	"iter"
	"slices"
)

// This file lists every course of events that fits the record of a small election. election_course.go applies the
// definitions to one course. Time goes in steps. Each instance acts only in its own step of a round, so no two
// instances ever do something at the same moment.

const (
	// ElectionStepMS is the length of a step.
	ElectionStepMS = 150
	// ElectionRound is the number of steps in a round.
	ElectionRound = 4

	instanceCount = 3
)

// action is what an instance does, or what is done to it. It is also the function of the event.
type action string

const (
	leads   action = "leads"
	claims  action = "claims"
	works   action = "works"
	resigns action = "resigns"
	sleeps  action = "start-pause"
	wakes   action = "stop-pause"
	dies    action = "start-kill"
	returns action = "stop-kill"
)

// timedAction is an action that happened in one of the steps from earliest to latest, by the instance's own clock.
type timedAction struct {
	action           action
	earliest, latest int
	token            int // 0 for none
	// isMissing is set if the record has no line for it.
	isMissing bool
}

// cut is a partition. It begins and ends just after a step, and changes nothing about what the instances do.
type cut struct {
	// instance is the one that is cut off, or unnamed if the record does not say.
	instance      int
	began, healed int
}

const unnamed = -1

// Election is the record of an election.
type Election struct {
	// actions has the actions of each instance, in their true order.
	actions  [instanceCount][]timedAction
	cuts     []cut
	end      int
	isPolled bool
	// ClockError is the number of steps by which the clock of an instance may be behind.
	ClockError int
}

// Courses yields what is true of each course of events that fits the record.
func (e Election) Courses() iter.Seq[ElectionTruth] {
	return func(yield func(ElectionTruth) bool) {
		ofA, ofB, ofC := e.livesOf(0), e.livesOf(1), e.livesOf(2)
		for _, a := range ofA {
			for _, b := range ofB {
				for _, c := range ofC {
					if !yield(truthOfCourse(slices.Concat(a, b, c), e.cuts, e.end+e.ClockError)) {
						return
					}
				}
			}
		}
	}
}

func (e Election) countCourses() int {
	return len(e.livesOf(0)) * len(e.livesOf(1)) * len(e.livesOf(2))
}

// livesOf returns the reigns of an instance, for each choice of its clock and of the steps of its actions.
func (e Election) livesOf(instance int) (lives [][]leaderTerm) {
	all := e.actions[instance]
	var choose func(steps []int, behind int)
	choose = func(steps []int, behind int) {
		if len(steps) == len(all) {
			lives = append(lives, e.reignsOf(instance, steps))
			return
		}
		next := all[len(steps)]
		for step := next.earliest + behind; step <= next.latest+behind; step += ElectionRound {
			if len(steps) == 0 || step > steps[len(steps)-1] {
				choose(append(slices.Clip(steps), step), behind)
			}
		}
	}
	for behind := 0; behind <= e.ClockError; behind += ElectionRound {
		choose(nil, behind)
	}
	return lives
}

// reignsOf plays the actions of an instance at some steps.
func (e Election) reignsOf(instance int, steps []int) (all []leaderTerm) {
	var asleep, attacked stepSet
	isNewProcess := true
	for i, h := range e.actions[instance] {
		step := steps[i]
		if h.action == leads || (h.action == works && isNewProcess) {
			all = append(all, leaderTerm{instance: instance, began: step, noticed: e.firstNoticed(instance, i)})
			isNewProcess = false
		}
		present := new(leaderTerm)
		if !isNewProcess {
			present = &all[len(all)-1]
		}
		switch h.action {
		case leads:
			present.role = stepsFrom(step)
		case works:
			present.work = append(present.work, workItem{step, h.token})
		case resigns:
			present.endsUnseen = h.isMissing
			present.role &^= stepsFrom(step)
		case dies:
			present.wasKilled = present.role.has(step)
			present.role &^= stepsFrom(step)
			attacked |= oneStep(step)
			isNewProcess = true
		case sleeps:
			asleep |= stepsFrom(step)
			attacked |= oneStep(step)
		case wakes:
			asleep &^= stepsFrom(step)
		case claims, returns:
		}
	}
	for i := range all {
		all[i].asleep = asleep
		all[i].attacked = attacked
	}
	return all
}

// firstNoticed returns when a happening or any later one of its instance was recorded.
func (e Election) firstNoticed(instance, happening int) int {
	first := e.end
	for _, h := range e.actions[instance][happening:] {
		first = min(first, h.latest)
	}
	return first
}
