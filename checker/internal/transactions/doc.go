// Package transactions answers the question: which levels does a history of transactions keep?
//
// [Judge] receives a prepare.Input and the promise, and returns a findings.Path. Package isolation decides the
// isolation levels. This package adds what needs the final reads: nodes that never catch up (stuck.go), and
// committed transactions whose writes are gone (lost_commit.go).
package transactions
