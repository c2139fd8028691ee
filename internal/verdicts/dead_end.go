package verdicts

import "github.com/stalemate-io/stalemate/internal/histories"

// DeadEnd shows why a small history is not linearizable. It has the valid order of the operations on one key that gets
// furthest through the history, and the operation that cannot be placed after it. In "write 1, write 2, read 1", that
// order is "write 1, write 2", and the read cannot be placed. Operations are given by the Witness.Index that they have
// in a witness.
type DeadEnd struct {
	// Summary is a clause that names the operation that cannot be placed, and the write that it missed. Ending puts
	// State and Possible into whole sentences.
	Summary string `json:"summary"`
	Ending  string `json:"ending"`
	// Operation cannot be placed. It is part of the anomaly's witness.
	Operation int `json:"operation"`
	// Order has the last steps of the longest valid order. Earlier counts the steps before them.
	Order   []OrderStep `json:"order"`
	Earlier int         `json:"earlier,omitempty"`
	// State is what the key holds at the end of the order.
	State string `json:"state"`
	// Possible has some results with which the operation could have been placed.
	Possible []histories.Value `json:"possible,omitempty"`
	// Missed is the newer write that a stale read did not see.
	Missed *int `json:"missed,omitempty"`
	// Skipped has earlier reads that cannot be placed either, and that the order goes past.
	Skipped []int `json:"skipped,omitempty"`
	// Unplaced has the next few operations that the order does not reach.
	Unplaced []int `json:"unplaced,omitempty"`
}

// OrderStep is an operation in a valid order, with the state that it leaves.
type OrderStep struct {
	Operation int    `json:"operation"` // The position of the operation's invocation in the history.
	State     string `json:"state"`     // What the key holds after the operation.
}
