// Package places runs the nodes of a system: each is a process on this machine, or a
// container on a Docker engine. A system says what its nodes run, which files they
// need and at how many ports they listen. It receives their addresses, and nodes that
// can be killed, paused, cut off from each other and started again in the same way
// wherever they run.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Run].
//
// Nothing that a place starts outlives the program.
//
// If all nodes run the same program, Launch finds it, assigns addresses and starts the nodes.
// machine.go gives a node a disk that can fail and its own clock, only in runs whose faults
// need them.
package places
