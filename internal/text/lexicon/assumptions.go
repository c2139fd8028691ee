package lexicon

// The names of the assumptions about leaders. Verdicts list the assumptions that an answer rests on,
// and the event "guarantees" lists the assumptions that are true of a system. Package
// checker/internal/leaders defines them.
const (
	AllTakeovers      = "all-takeovers"
	TimelyResignation = "timely-resignation"
	ReturnsFollowing  = "returns-following"
	UpToDateFollows   = "up-to-date-follows"
	LeaderOnly        = "leader-only"
	HeldRequest       = "held-request"
	Isolation         = "isolation"
	RightfulWrites    = "rightful-writes"
	AnswerOrder       = "answer-order"
	DownIsStopped     = "down-is-stopped"
)

// Assumptions lists the names.
func Assumptions() []string {
	return []string{AllTakeovers, TimelyResignation, ReturnsFollowing, UpToDateFollows, LeaderOnly, HeldRequest, Isolation, RightfulWrites, AnswerOrder, DownIsStopped}
}

// OfConsensus lists the assumptions that are true of a log with consensus, such as Raft. A node starts as a
// follower, takes entries only from a leader whom it accepts, and needs a majority both to commit and to be elected.
func OfConsensus() []string {
	return []string{ReturnsFollowing, UpToDateFollows, Isolation, RightfulWrites}
}

// OfReplication lists the assumptions that are true of a primary with replicas. A primary copies
// nothing from other nodes. But it may restart as a primary, and accept writes on its own.
func OfReplication() []string { return []string{UpToDateFollows, Isolation} }

// OfKafka lists the assumptions that are true of leaders that a controller appoints. A node that
// starts waits for its roles. But the controller does not ask a broker first, so it may appoint one
// that is cut off or dead.
func OfKafka() []string { return []string{UpToDateFollows, ReturnsFollowing} }

// Polled is the field of the event "members" which says that the recorder only asked from time to time who leads. A short
// term may then be missing.
const Polled = "polled"

// Again is the field of an event "final-reads" that replaces the one before it.
const Again = "again"

// FoundDown is the event which says that a poll found an instance of an election down, or could not reach it.
const FoundDown = "found-down"

// OneTopic is the event that lists some logs in which equal values are the same message.
const OneTopic = "one-topic"
