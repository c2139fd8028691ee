// Package zookeeper runs real ZooKeeper servers and talks to them.
//
// Most programs need it only to choose the system of an experiment. Start with [github.com/stalemate-io/stalemate.Run].
//
// An Ensemble is one, three or five servers as processes on this machine. Each
// server's configuration names one of our proxies wherever it names a peer, so every
// directed link between two servers can be cut or delayed without root (see package
// links). Clients reach the servers directly: a server that is cut off from its peers
// still hears its clients, which is the case in which ZooKeeper's reads are old.
//
// A server's own view of its state is read with the four letter word srvr, over a new
// connection and with a deadline: a paused server accepts connections and never
// answers.
//
// Each client has one session, which is pinned to its server.
// So a deposed leader keeps its clients. With a level such as sequential, which has to hold across
// reconnections, the writers' sessions move to another server when they lose their connection.
//
// # The workload coordination
//
// Members create and delete persistent and ephemeral nodes, and stand for election. After about 30
// operations a member closes its session, or in one case of four leaves it to expire. The session
// timeout is one tick more than syncLimit. Observers list folders and watch their children, and move
// their session to the next server after about 50 reads. Both also move when their server fails. At
// the end, an auditor reads the whole tree of each server.
//
// An election is one multi that creates an ephemeral node and raises the epoch, which is the version
// of the election's folder. The winner adds a check of that version to its changes. It does so in its
// later sessions too, until ZooKeeper refuses.
//
// A watch is not judged if, after a reconnection, the client library sent another request before it
// set the watch again. A session that expires too early while it changes nothing is not noticed.
package zookeeper
