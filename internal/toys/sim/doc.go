// Package sim simulates a cluster in one process and in virtual time. One seed
// determines everything that happens: how long each message takes, which messages are
// lost, repeated or overtaken, when nodes crash, pause and return, what a disk kept, and
// when a session expires. The same seed gives the same history, byte for byte, on any
// machine. Nothing really waits, so hours pass in seconds.
//
// This package serves the stalemate command, and is not meant to be imported.
//
// A World contains nodes (any node.New, see World.Add), clients (AddClient) and, if
// configured, a simulated coordination service (Store). What happens next is always the
// first item of one agenda, which is sorted by time and then by the order of planning.
// Each node, link and disk has its own source of random numbers, so adding or removing a
// fault changes only what the fault affects. This makes it possible to shrink a failing
// run.
//
// # Crashes and pauses
//
// A node can crash or pause at each call to its Env: at a given call (World.CrashAfter),
// or at a given entry in its trace (World.OnTrace, the triggers of a Fault). After a
// crash, the rest of the callback has no effect. After a pause, its effects are delayed
// until the node resumes, except for writes to its disk, which happen at once.
//
// # The network
//
// Requests and answers between two nodes use a connection that keeps the order in each
// direction. A call that times out closes its connection, so the next call can overtake
// messages that are still in transit. A node that is down refuses connections
// (node.ErrUnreachable), one that dies resets them (node.ErrReset), and a cut link is
// silent (node.ErrTimeout). Lost messages are not sent again. A link can also be held: it
// delivers everything when it is released, as TCP does after a short cut.
package sim
