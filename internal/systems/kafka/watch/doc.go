// Package watch judges whether the brokers of a live Kafka cluster agree on who leads.
//
// Most programs do not need it. Start with the command stalemate watch.
//
// A broker may answer late, and there is no shared clock. So an answer only counts as wrong if
// the request was sent after something newer had arrived here. The brokers are asked in rounds:
// the requests of a round are sent when all answers of the previous round have arrived. So the
// answers of a round are compared with earlier rounds, and never with each other.
//
// A Judge receives the answers of each round and returns a State. It sends no requests and has
// no clock: the same answers result in the same states. For each partition and broker it keeps a
// few numbers, however long the watch runs.
//
// A Story tells what changes from state to state, and Recent keeps the answers of the last
// minutes. The tests use simulated brokers that apply one log with arbitrary delays.
package watch
