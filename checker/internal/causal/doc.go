// Package causal decides the levels that keep the order of each client, and ignore real time.
//
// An operation depends on the one before it in its client's session, and on the writes that it read. The
// operations that it reaches in this way are its past.
//
//   - A history is causal if no read returns a write that another write in its past has overwritten.
//   - It is convergent if one order of the writes explains this for all reads: a read returns the last of
//     the writes in its past.
//   - It is sequential if there is one order of all operations, in which each read returns the last write.
//
// The first two are CC and CCv of A. Bouajjani, C. Enea, R. Guerraoui, J. Hamza: On verifying causal
// consistency, POPL 2017. For transactions both mean the causal consistency of R. Biswas, C. Enea: On the
// complexity of checking transactional consistency, OOPSLA 2019, which has one order of commits. read_atomic.go
// decides the read atomic of that paper.
//
// registers.go and transactions.go find the write behind each read. clocks.go finds the writes that a
// read has passed over, and graph.go the cycles that follow from these and from versions. If there is none,
// and versions leave the order of writes open, search.go looks for a sequential order. If values repeat,
// choices.go tries the writes that each read may have seen. confirm_order.go and confirm_flaw*.go check the
// answers again, and share no code with the other files.
package causal
