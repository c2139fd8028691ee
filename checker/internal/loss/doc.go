// Package loss answers the question: was an acknowledged write lost?
//
// A [Finder] receives a history and what the checks of the levels have found, but no promise. Every proof and sign of a
// loss is a rule in the table of missed/rules.go, so a new rule goes there. This package counts and describes what the
// rules have found:
//
//	record.go              what the system's own log and the event "store-has" say
//	proven.go              the count of the proven losses; registers.go and lost_elements.go have the details
//	evidence*.go, open.go  the strongest sign that is no proof, and unread.go a failover after which nobody looked
//	concurrent.go          the milder status under levels that let either of two concurrent writes win
//
// HistoryResult.DecideLoss in package verdicts turns the evidence into a status.
//
// cut_off.go finds the lost writes that would hide an outage. If the system has a log of its own, package ownlog
// counts the losses. lasting_lag.go finds the nodes that end too far behind, which rests on the same stale reads.
package loss
