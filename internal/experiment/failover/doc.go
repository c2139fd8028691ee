// Package failover follows the changes of leaders while a history is recorded, and sends operations at
// the moments in which a leader can serve stale reads.
//
// A leader leads something, its scope: the cluster, or a key such as a partition of Kafka. Each
// scope has its own failovers and its own spare clients. A write belongs to the scope of its key if
// there is one, and otherwise to the cluster. Most systems have no other scope than that.
//
// Ordinary clients miss these moments. They last milliseconds, and by then most clients are
// waiting for the node that failed. So a run keeps spare clients at each node, which are idle
// until a fault hits the leader:
//
//   - While no write succeeds, each node that could be elected is asked up to a thousand times a
//     second for the keys that were written last. A new leader may answer before it has applied them.
//   - The successor gets a write within about 50 ms, whatever the clients' timeout is, and more while
//     the ordinary writers are still waiting.
//   - From then on the old leader is asked for the keys that its successor has changed. If it is
//     paused, these reads wait on its open connections until it wakes.
//
// A spare client does one operation at a time, so their number bounds the operations in flight.
// All their operations are recorded like any other. Nothing here decides a verdict: a wrong guess
// about the leader only wastes operations.
//
// Spare clients slow down as a failover drags on. Any writer pauses for up to half a second after a
// server answers that the outcome is unknown, because such writes make the check slower.
//
// watch.go hands the events to the scopes, scope.go follows one leadership, spare_clients.go drives the
// clients, timing.go finds the moment for a fault, write_gate.go keeps writes away from an old leader, and
// every_node.go looks for a node that accepts writes.
package failover
