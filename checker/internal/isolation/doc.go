// Package isolation determines which isolation levels a history of transactions
// satisfies.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Check].
//
// Transactions append to lists and read them. A list that was read shows the order in
// which its elements were appended, so almost everything is known: who wrote what a
// transaction read, and who wrote next. Each of these facts puts one transaction before
// another.
//
// Check first looks for one order of all transactions that agrees with these facts and
// with real time (sort.go). If there is one, it is replayed against every read, and all
// levels hold. Transactions that cannot be sorted lie on cycles or depend on them. For
// these the facts are turned into a graph (graph.go), and a level holds iff the graph has
// no cycle under the rules of that level (level.go).
//
// The package follows A. Adya: Weak consistency, PhD thesis, MIT 1999, and K. Kingsbury,
// P. Alvaro: Elle, VLDB 2020. Treating the snapshot and the commit of a transaction as
// two points follows the description of snapshot isolation in A. Cerone, A. Gotsman:
// Analysing snapshot isolation, PODC 2016.
//
// Registers do not show the order of their writes (registers.go). Unless versions give it,
// search.go looks for a strict serial order, which is replayed like any other.
//
// certificate.go writes down the orders that the verifier replays. stale.go finds the stale reads, and
// stale_bounds.go bounds their staleness if the order of writes is not known.
//
// bounds.go stops a check that is cancelled or needs too much memory; results up to that point
// remain valid.
package isolation
