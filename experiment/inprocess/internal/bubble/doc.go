// Package bubble does runs in virtual time for a Go test. A bubble is what testing/synctest calls the
// goroutines that share a virtual clock.
//
// A node can take its process down with it, by a panic, or by a wait that stops the clock. Neither can be
// recovered from. So the test starts its own program again as workers, one for each run in progress:
//
//	test                              worker
//	Enter returns a Lab               runs the same test, up to the same call of Enter
//	lab.go sends a request      ──►   worker.go records the run in its bubble
//	process.go reads the notes  ◄──   watchdog.go notices that the clock has stopped
//	ending.go explains a death
//
// A worker uses one processor, since goroutines that wake each other are slower on two. The test checks the
// histories itself, where time limits work.
//
// If it can, the test builds its workers with package seeded. Otherwise a worker has one bubble of testing/synctest
// for all its runs, because a channel that a library keeps in a pool must not meet another bubble. Two kinds of
// death are then no findings, and the run is done again with what they have shown:
//
//   - The clock stopped while a call waited for the disk. The store holds a mutex meanwhile: see virtual.Facts.
//   - A node ended the process after its disk had returned an injected error. That is a correct reaction. From
//     then on, that call crashes only its node.
package bubble
