package forensics

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file explains why a former Kafka leader dropped records from its
// log. A broker does that when it becomes a follower, and finds that the new leader lacks its last
// records. The serious explanation is that it was deposed: it went on accepting writes after it had
// been replaced. But it may also just have died, or handed over, before its followers had fetched
// these records. The servers' logs tell these cases apart by when each broker said that it leads or
// follows, and by when it restarted.

// shortestOverlap takes the place of verdicts.OrdinaryOverlap if the old leader had lost contact with the controller. It
// is stricter, since such a leader may well have missed the news of the takeover. clockAhead also uses it, as the
// tolerance within which two logged times count as the same.
const shortestOverlap = 200 * time.Millisecond

// loggedTerm is what logs show of a term after which its leader dropped records. A term is the period in which one
// broker was the leader, and the takeover is the moment at which its successor became leader.
type loggedTerm struct {
	// Overlap is for how long the leader kept the role after the takeover, if HasOverlap is set.
	Overlap    time.Duration
	HasOverlap bool
	// Restarted is set if a restart ended the term. MayHaveRestarted is set if the logs would not
	// show one.
	Restarted, MayHaveRestarted bool
	// LostContact is set if the leader logged that it could not reach the controller. LostFollowers is
	// set if it tried to remove followers from its in-sync replicas (ISR), and its last attempt is not
	// known to have succeeded. Both suggest that it was cut off.
	LostContact, LostFollowers bool
}

// termEnding is why a leader had records that its successor lacked.
type termEnding uint8

// The endings. With takeoverUnknown and deathUnknown, the leader may or may not have been deposed.
const (
	endedDeposed    termEnding = iota // it went on as leader after the takeover
	endedByDeath                      // it stopped before its followers had fetched the records
	endedByHandover                   // the records were in flight during an ordinary change
	takeoverUnknown                   // the logs show neither when it was replaced, nor that it was cut off
	deathUnknown                      // the logs would not show whether it died
)

// Ending returns the explanation that fits a term. It is endedDeposed only if no harmless one does.
func (t loggedTerm) Ending() termEnding {
	hasLongOverlap := t.HasOverlap && t.Overlap >= verdicts.OrdinaryOverlap
	maxHandover := verdicts.OrdinaryOverlap
	if t.LostContact {
		maxHandover = shortestOverlap
	}
	switch {
	case t.Restarted && !hasLongOverlap:
		// The restart explains the dropped records, unless the leader also went on long after the
		// takeover.
		return endedByDeath
	case t.HasOverlap && t.Overlap < maxHandover:
		return endedByHandover
	case !t.LostContact && !t.HasOverlap && !t.LostFollowers:
		// No overlap was measured, and nothing suggests that the leader was cut off.
		return takeoverUnknown
	case !t.LostContact && t.MayHaveRestarted:
		// The leader did not log that it was cut off, and it may have been dead during the apparent
		// overlap.
		return deathUnknown
	}
	return endedDeposed
}
