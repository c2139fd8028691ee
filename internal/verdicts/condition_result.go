package verdicts

// A condition is something that a user can require about leaders, such as "no deposed leader served a stale read". This
// file has the result of checking one. leader_conditions.go and election_conditions.go have the conditions themselves.

// ConditionResult says whether a condition holds, why, and under which assumptions.
type ConditionResult struct {
	Answer  Answer
	Why     string
	Assumes Assumptions
}

// ConditionViolated returns the answer to a condition that is broken.
func ConditionViolated(why string, assumes Assumptions) ConditionResult {
	return ConditionResult{Violated, why, assumes}
}

func conditionHolds(why string, assumes Assumptions) ConditionResult {
	return ConditionResult{Holds, why, assumes}
}

// conditionUndecided returns an undecided answer. remedy tells the user how to get a decided one.
func conditionUndecided(why, remedy string) ConditionResult {
	return ConditionResult{Answer: Undecided, Why: why + "; to decide it, " + remedy}
}
