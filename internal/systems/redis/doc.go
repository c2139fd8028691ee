// Package redis runs real Redis: a master with replicas, and Sentinels that promote a replica
// if the master does not answer. The old master does not learn of this until it can be reached
// again, so there are two masters for a while. Clients next to the old one keep using it.
//
// Most programs need it only to choose the system of an experiment. Start with [github.com/stalemate-io/stalemate.Run].
//
// Redis has no versions, so each register is a hash with a value and a counter. A script updates
// both and appends the write to a list, atomically. Acknowledged writes that are not in this list
// at the end are lost. A write is unknown after a timeout or a lost connection, or if WAIT reports
// too few replicas.
//
// All servers keep an append-only file. Sentinels consider a master dead after 1 s. They check all
// servers every 0.5 s instead of every 10 s, so an old master is demoted about a second after it is
// reachable again. A killed master restarts as a master, until a Sentinel demotes it.
package redis
