package kafkacompare

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file judges the controllers at the end of a run. It asks more of them than a watch does. A watch cannot know whether
// a controller was stopped on purpose, but a run has healed all its faults.

// The quorum has fewer voters than it should. Only a run reports this hazard, because a watch does not know the right number.
const missingVoter HazardKind = "missing-voter"

// findQuorumProblems returns all that is wrong with the controllers in a pass, however briefly.
func (s *settledComparison) findQuorumProblems(r *passData, status *passStatus) []suspicion {
	found := slices.Clone(status.suspicions)
	for _, hazard := range status.hazards {
		if slices.Contains(clusterHazardKinds, hazard.Kind) {
			found = append(found, suspicion{Hazard: hazard, lasted: s.options.MaxDelay})
		}
	}
	for _, thing := range status.stuck.lateVoters() {
		age := status.stuck[thing]
		text := describeStuck(thing, []StuckItem{{thing.name, age}})
		// The leader's clock also counts the time of the fault, so only what this comparison has seen is used.
		found = append(found, suspicion{Hazard: Hazard{Kind: HazardKind(thing.kind), Text: text}, lasted: r.began - s.stuckWatcher.firstSeen[thing]})
	}
	if r.quorum != nil && len(r.quorum.voters) < s.cluster.VoterCount {
		text := fmt.Sprintf("the quorum has %d voters instead of %d", len(r.quorum.voters), s.cluster.VoterCount)
		found = append(found, suspicion{Hazard: Hazard{Kind: missingVoter, Text: text}, lasted: r.began})
	}
	return found
}

// lateVoters returns the voters that are gone or behind, in the order of their names.
func (things stuckThings) lateVoters() (voters []stuckThing) {
	for thing := range things {
		if thing.kind == VoterGone || thing.kind == VoterBehind {
			voters = append(voters, thing)
		}
	}
	slices.SortFunc(voters, func(a, b stuckThing) int { return strings.Compare(a.name, b.name) })
	return voters
}

// addQuorumResult sorts the problems of the last pass by what they prove. Only a problem that has lasted while every
// controller answered is a failure. If one did not answer us, or the brokers that asked in our place, the machine may just be too slow.
func (s *settledComparison) addQuorumResult(r *passData, status *passStatus) {
	result := &s.result
	result.Controller = status.controller
	allAnswer := len(r.controllers.unread()) == 0
	if len(r.controllers) == 0 {
		allAnswer = !reachedNoController(r.quorumErr)
	}
	for _, problem := range s.findQuorumProblems(r, status) {
		switch {
		case s.isBeyondRun(problem):
			result.NotCompared = append(result.NotCompared, "a voter ("+problem.Text+")")
		case problem.lasted >= s.options.MaxDelay && allAnswer:
			result.Hazards = append(result.Hazards, problem.Hazard)
		default:
			result.Gaps = append(result.Gaps, problem.Text)
		}
	}
	if r.probe.note != "" {
		result.NotCompared = append(result.NotCompared, r.probe.note)
	}
	if r.probe.err != nil {
		result.Gaps = append(result.Gaps, r.probe.err.Error())
	}
	switch {
	case status.areVotersDenied: // the judgement names that
	case errors.Is(r.quorumErr, errQuorumDenied), errors.Is(r.quorumErr, errQuorumUnsupported):
		result.NotCompared = append(result.NotCompared, fmt.Sprintf("the voters of the quorum (%v)", r.quorumErr))
	case r.hasUnexplainedQuorumError():
		result.Gaps = append(result.Gaps, fmt.Sprintf("the voters of the quorum were not checked: %v", r.quorumErr))
	}
}

// isBeyondRun reports whether a problem is a late voter that the run cannot ask. That is somebody else's controller, which
// may be down on purpose.
func (s *settledComparison) isBeyondRun(problem suspicion) bool {
	isLateVoter := problem.Kind == HazardKind(VoterGone) || problem.Kind == HazardKind(VoterBehind)
	return isLateVoter && s.log == nil
}

// awaitedQuorumProblem returns a problem that has not lasted long enough to count, or "".
func (s *settledComparison) awaitedQuorumProblem(r *passData, status *passStatus) string {
	for _, problem := range s.findQuorumProblems(r, status) {
		if problem.lasted < s.options.MaxDelay {
			return problem.Text
		}
	}
	if status.needsRetry && status.at < s.options.MaxDelay {
		return "the controllers have not given a usable answer yet"
	}
	return ""
}
