package leaders

import "time"

// This file helps package forensics to explain why a Kafka leader dropped records from its log.
// Servers' logs have no client operations, but they have the same facts as a history: a leader's own
// statement that it leads or follows, its successor's statement, and its restart. The dropped records
// stand for the writes that it accepted after it had been replaced.

// Even in an ordinary change of leader, two nodes briefly have the role, since the news reaches one
// before the other. The records that are in flight then are dropped. An overlap counts as ordinary if
// it is shorter than OrdinaryOverlap. If the old leader had just lost contact with the controller, it
// must be shorter than ShortestOverlap.
const (
	OrdinaryOverlap = time.Second
	ShortestOverlap = 200 * time.Millisecond
)

// LoggedTerm is what logs show of a term after which its leader dropped records.
type LoggedTerm struct {
	// Overlap is for how long the leader kept the role after the takeover, if HasOverlap is set.
	Overlap    time.Duration
	HasOverlap bool
	// Restarted is set if a restart ended the term. MayHaveRestarted is set if the logs would not
	// show one.
	Restarted, MayHaveRestarted bool
	// LostContact is set if the leader logged that it could not reach the controller, and
	// LostFollowers if its last attempt to shrink the ISR is not known to have succeeded.
	LostContact, LostFollowers bool
}

// Ending is why a leader had records that its successor lacked.
type Ending uint8

// The endings. With the last two, the leader may have been deposed.
const (
	WasDeposed      Ending = iota // it went on as leader after the takeover
	Died                          // it stopped before its followers had fetched the records
	HandedOver                    // the records were in flight during an ordinary change
	TakeoverUnknown               // the logs show neither when it was replaced, nor that it was cut off
	DeathUnknown                  // the logs would not show whether it died
)

// Ending returns the explanation that fits a term. It is WasDeposed only if no harmless one does.
func (t LoggedTerm) Ending() Ending {
	hasLongOverlap := t.HasOverlap && t.Overlap >= OrdinaryOverlap
	maxHandover := OrdinaryOverlap
	if t.LostContact {
		maxHandover = ShortestOverlap
	}
	switch {
	case t.Restarted && !hasLongOverlap:
		return Died
	case t.HasOverlap && t.Overlap < maxHandover:
		return HandedOver
	case !t.LostContact && !t.HasOverlap && !t.LostFollowers:
		return TakeoverUnknown
	case !t.LostContact && t.MayHaveRestarted:
		return DeathUnknown
	}
	return WasDeposed
}
