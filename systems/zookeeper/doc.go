// Package zookeeper runs real ZooKeeper servers and talks to them.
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
package zookeeper
