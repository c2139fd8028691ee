// Package loss answers the question: was an acknowledged write lost?
//
// A [Finder] receives a history and what the checks of the levels have found, but no promise. It returns the proven
// losses, and the evidence of others. [Decide] turns these into one status. A new rule about losses goes into one of
// these places:
//
//	missed/rules.go        a read lacks a write: was the write kept or lost? Start here.
//	rolled_back*.go        proofs from faults, versions and sums
//	record.go              the system's own log and the event "store-has", which registers.go counts
//	proven.go              the count of all proven losses
//	evidence*.go, open.go  signs of a loss that are no proof, and unread.go a failover after which nobody looked
//	deposed_writes.go      the writes of a deposed leader that no other node is seen to have
//	concurrent.go          the milder status under levels that let either of two concurrent writes win
//
// HistoryResult.DecideLoss in package verdicts turns the evidence into a status.
//
// cut_off.go finds the lost writes that would hide an outage. If the system has a log of its own, package ownlog
// counts the losses. lasting_lag.go finds the nodes that end too far behind, which rests on the same stale reads.
package loss
