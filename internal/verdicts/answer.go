package verdicts

// Answer is the result of one check.
type Answer string

// The answers. There is no default: a check that did not run has no answer.
const (
	Holds     Answer = "holds"     // What was required is true of the history.
	Violated  Answer = "violated"  // The history breaks what was required.
	Undecided Answer = "undecided" // The check could show neither.
)

// Rank orders answers from best to worst: Holds, Undecided, Violated. The empty answer ranks like Holds.
func (a Answer) Rank() int { return answerRanks[a] }

var answerRanks = map[Answer]int{Holds: 0, Undecided: 1, Violated: 2}

// Worse returns the worse of two answers. If b is "", it returns a.
func Worse(a, b Answer) Answer {
	if b.Rank() > a.Rank() {
		return b
	}
	return a
}

// ExitCode returns the exit code of the command stalemate for an answer: 0 for Holds, 1 for
// Violated and 2 for anything else.
func (a Answer) ExitCode() int {
	switch a {
	case Holds:
		return 0
	case Violated:
		return 1
	case Undecided:
	}
	return 2
}

// Class is the one-word summary of a verdict.
type Class string

// The classes of a history with operations. ClassUndecided is also used for an election.
const (
	ClassLinearizable Class = "linearizable" // One order of all operations agrees with real time and with every result.
	ClassOrderedLag   Class = "ordered-lag"  // Some reads were stale, but all observers moved forward through one order of writes.
	ClassDivergent    Class = "divergent"    // No single order explains the results, or an observer never caught up.
	ClassUndecided    Class = "undecided"    // The history says too little, a search hit its limit, or the run tested too little.
)

// The classes of an election, in which the processes of an application (its instances) elect a leader. Two leaders may
// be harmless: see Fencing.
const (
	ClassOneLeader  Class = "one-leader"  // No two instances of an election were seen to act as leader at once.
	ClassTwoLeaders Class = "two-leaders" // Two instances of an election acted as leader at once.
)

// Rank orders classes from best to worst: ClassLinearizable, ClassOrderedLag, ClassUndecided, ClassDivergent.
//
// It is not meant for ClassOneLeader and ClassTwoLeaders, which both get 0. The checker never ranks them: it compares
// classes only to combine or repeat the checks of operations, and an election has none.
func (c Class) Rank() int { return classRanks[c] }

var classRanks = map[Class]int{ClassLinearizable: 0, ClassOrderedLag: 1, ClassUndecided: 2, ClassDivergent: 3}
