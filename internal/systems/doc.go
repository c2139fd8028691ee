// Package systems defines what every system under test has in common. A System is what
// is known before it runs: its settings, places, workloads, read paths with their
// promises, and what can be broken in it. A Cluster is a running system: nodes with
// names, directed links between them, and the faults that a deployment can inject into
// both. Each system has a folder of its own; protocol is what clients ask systems with
// brokers.
//
// A System describes its settings, the places where it runs, its client operations, the promise
// of each read path, what to do if a promise is broken, and the faults that are possible in
// each place. It also starts the system. The running system returns a struct of its
// abilities, which has what its workloads need, such as Registers or Logs. abilities.go describes
// these and all other optional abilities.
//
// With --on connect, a system uses a cluster that somebody else runs. foreign.go has the
// methods of such clusters, and access.go the settings for TLS and logins, which all systems
// share.
package systems
