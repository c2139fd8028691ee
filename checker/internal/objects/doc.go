// Package objects answers the question: which levels do the reads of registers, sets, counters, queues and other
// single objects keep?
//
// [Judge] receives a prepare.Input, a read path and its promise, and returns a findings.Path. It combines the
// searches of the packages linear, order and causal, and has the rules that need more than one of them:
//
//	judge.go               the order of the checks
//	register.go            registers, by the order of their writes
//	objects*.go            ordered lag and staleness of other objects, by a search
//	growing*.go, set.go    the same for sets and counters, by rules
//	sums_lag.go            ordered lag of banks, and of counters that also fall
//	stuck.go               lag that never ends
//	eventual*.go           eventual consistency
//	clients_overlap.go     histories with coarse clocks
//	allowed.go             anomalies that the user accepts
//	fresh_orders.go        the orders from which losses and stale leaders are verified
//	compose.go             from these results to the findings
package objects
