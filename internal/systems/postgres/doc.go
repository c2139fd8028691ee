// Package postgres runs PostgreSQL as a system under test: a primary and one or two
// standbys, which follow it by streaming replication.
//
// Most programs need it only to choose the system of an experiment. Start with [github.com/stalemate-io/stalemate.Run].
//
// PostgreSQL itself does not decide which server leads: whoever operates the servers
// promotes a standby, and also has to tell the old primary. So the failovers of this
// package are faults (failover.go), and clients find the primary as a driver does that
// knows all servers (route.go).
//
// # Setup
//
// PostgreSQL refuses to run as root. If this program runs as root, the servers run as the user
// nobody. In containers, /etc/passwd is replaced by a generated file with the servers' user. The
// databases are in the folder for temporary files, and are removed at the end. After a kill,
// stalemate clean or the next run removes them.
//
// Timeouts between the servers are 2 s. fsync is on only in runs with disk faults, because a kill
// loses nothing that was written. synchronous_standby_names contains all standbys.
//
// With two standbys, both stop receiving before a failover, and the one with more data is promoted.
// Otherwise the other one could be ahead of the new primary, and could not follow it. Two standbys
// also replay a commit at different moments, so even with remote_apply they promise only ordered
// lag. With remote_apply, a client that has read a commit at the standby may still miss it at the
// primary.
//
// A write is unknown after a timeout or a lost connection, or if the server warns that the wait for
// the standbys was canceled. At the end, the tables of the last primary show which writes were
// committed for good.
//
// With every setting of synchronous_commit, the old primary can show commits that exist nowhere else. A client
// that times out cancels its statement, which ends the wait for the standby, and other clients then see the
// commit.
package postgres
