// Package local runs the nodes of a cluster as processes on this machine and makes
// sure that every one of them ends: when it is closed, when it is killed while
// stopped, and when the program that started it dies, however that happens. For the
// last case, a shell that waits on a pipe ends everything that a process has started;
// on Linux the kernel does so too (PR_SET_PDEATHSIG).
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Run].
package local
