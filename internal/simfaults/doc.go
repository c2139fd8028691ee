// Package simfaults plays the faults of package nemesis in the simulator.
//
// A fault chooses its nodes and links with the same code as in a real cluster. It is then begun on
// a cluster that only writes down what it is asked to do, and the simulator does all of that in one
// step. Nothing depends on real time or on the order of goroutines, so a seed determines the run.
//
// cluster.go has that cluster, inject.go begins one fault, play.go decides when the faults of a run begin and
// end, overlaps.go prolongs them for a limit on overlaps, and spare.go has the client that writes to a new leader.
package simfaults
