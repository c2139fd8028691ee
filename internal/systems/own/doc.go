// Package own is for the user's own system, described by a YAML file: the commands that
// its nodes run, and a client program in any language.
//
// Most programs do not need it: [github.com/stalemate-io/stalemate/internal/experiment.ReadFile] reads such a file:
//
//	name: redis
//	processes:
//	  r1: redis-server --port ${port} --dir ${dir}
//	client: python3 client.py ${address}
//	reads: {get: linearizable}
//
// Read turns such a file into a systems.System, which the rest of this module treats
// like any other. A client program receives one operation per line as JSON, and sends it
// back with its type changed (program.go).
//
// processes.go starts the nodes, and network.go decides whether they have their own IP addresses.
// file.go reads the file and leaves the settings of the experiment to experiment.ReadFile.
// http.go and redis.go are built-in clients. containers.go uses containers of the
// user as nodes. follow.go finds a leader that alone accepts writes, and probe.go notices a new leader at
// once. heal.go makes sure that faults injected by the file's commands are healed: until then,
// the command that heals a fault is kept in the run's folder.
//
// preflight.go checks before the load that the client works as described. http_rules.go gives HTTP
// answers their meaning, and doubtful.go notices errors that are reported as successes.
//
// roles.go gives nodes their roles. claims.go finds the newest of several nodes that claim to lead.
// role_setting.go reads how a node is asked whether it leads, role_asker.go asks it, and role_book.go finds the
// leader from the answers. Without these, succession.go tells elections from writes, and takeover.go dates them.
// key_leader.go asks who leads a key, and router.go sends operations there.
//
// application.go reads the instances of an application, and store.go the store through which they elect their
// leader. Without a client, election.go looks at their roles, instance.go finds these in their output, and
// supervisor.go starts again those that exit.
//
// For the Redis client, an error means fail if Redis returns it before it changes anything, such as
// READONLY. Other errors mean info. In the workload list-append, at least four clients write
// concurrently, and append in every transaction. In the workload log, each client that polls reads
// all logs from their first message.
//
// # Following a leader
//
// If only the leader accepts writes, a spare key is written through every node, up to ten times a
// second, and 50 times a second during an election. A writer stays with its node until that node
// refuses writes. So a deposed leader keeps its writers while it accepts writes or is silent, and the
// other writers use the newest leader. Readers do the same on a path that only the leader serves, and
// the final reads of that path all come from the leader. A refused write is recorded as failed, and a
// client that moves is a new client in the history.
//
// With a command that names the leader, writes to the spare key show when the cluster works again
// after an election. A command that hangs gets a warning.
package own
