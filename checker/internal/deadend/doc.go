// Package deadend answers the question: which operation of a small history cannot be placed, and why?
//
// A valid order respects real time and the model. The longest one is the valid order that gets furthest through the
// completions of the history. The first completion that it cannot pass belongs to the operation that cannot be placed:
//
//	client 0:  |-- write 1 --|  |-- write 2 --|
//	client 1:                                   |-- read 1 --|
//
// Here the longest valid order is "write 1, write 2", and ends in the state 2. The read could have returned 2, and it
// missed the write of 2.
//
// The search tries every order, so it gives up on large histories. It only explains an anomaly that a check has
// already proved, and decides no answer.
package deadend
