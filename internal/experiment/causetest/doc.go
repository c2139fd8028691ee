// Package causetest compares the causes that stalemate prints about the toys with what really happened.
//
// A cause is a claim, such as "lost: the push from c2 did not reach b3". The tests read each sentence as a user would,
// and look up its nodes, epochs and times in a record of the run. They share no code with what derives the causes,
// and a sentence that they do not know is an error.
package causetest
