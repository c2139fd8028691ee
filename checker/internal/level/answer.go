package level

// Answer says whether a history keeps a level. The zero Answer means that the level was not checked.
type Answer string

// The answers.
const (
	Holds     Answer = "holds"
	Violated  Answer = "violated"
	Undecided Answer = "undecided"
)

// Rank orders answers from best to worst.
func (a Answer) Rank() int { return answerRanks[a] }

var answerRanks = map[Answer]int{Holds: 0, Undecided: 1, Violated: 2}

// Class sums up the answers for all levels in one word.
type Class string

// The classes.
const (
	ClassLinearizable Class = "linearizable"
	ClassOrderedLag   Class = "ordered-lag"
	ClassDivergent    Class = "divergent"
	ClassUndecided    Class = "undecided"
)

// Rank orders classes from best to worst.
func (c Class) Rank() int { return classRanks[c] }

var classRanks = map[Class]int{ClassLinearizable: 0, ClassOrderedLag: 1, ClassUndecided: 2, ClassDivergent: 3}
