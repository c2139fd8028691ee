// Package missed accounts for every write that a read lacked. It receives a history with its timeline of
// leaders, and returns an [Account]. It never sees what was required.
//
// A stale read looks the same whether its node lags or the write is lost:
//
//	write 1 at n1; write 2 at n1; read 1 at n2; write 3; read 3 at n2
//
// So each such read is listed as an [Entry] (list*.go), and begins as unexplained. One table (rules.go) has the
// rules that explain an entry: the write is lost, or it was kept. If no rule applies, the entry stays unexplained,
// and a condition that it could break is undecided. So a pattern that nobody has thought of cannot pass.
//
// The proofs of a loss come first, and only a read of the write itself can overrule one. Package verify has
// definitions of its own for a write that was kept, and a rule here must not be more lenient than those.
//
// Three nodes matter to an entry. The reader served the read. The holder had the write first, and is
// usually the leader of that time. A successor takes the writes after the holder. Package leaders says
// who they are.
//
// Some evidence needs several reads together, or no read at all, such as a version that two writes got. The same table
// has the rules for that, which return a [Finding].
//
// stuck.go asks whether a node that never caught up looks stuck, and lasting.go lists the nodes that end far behind.
//
// Times only limit what a rule may excuse. For example, a history may end just before a node catches
// up, but that excuses no more than a second of lag.
package missed
