package watchcmd

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// unknownKey is the key of the event that a watch of Kafka cannot tell the state.
const unknownKey = "state"

// maxUndecidedTime is how long a result may stay undecided for reasons that keep changing.
const maxUndecidedTime = 15 * time.Minute

// unknownTracker decides when a result has been undecided for too long. It times each obstacle by itself, because a rolling
// restart has one after another, each for a short time.
type unknownTracker struct {
	pageAfter time.Duration
	// since has the time at which each of the present obstacles began.
	since map[string]time.Time
	// decidedAt is the last time at which the answer was not undecided, or else the start.
	decidedAt time.Time
	// beganAt is when the state became unknown. It is zero unless that has been announced.
	beganAt  time.Time
	hadAlarm bool
}

func (t *unknownTracker) isOpen() bool { return !t.beganAt.IsZero() }

// next follows the status after a round.
func (t *unknownTracker) next(s *status) {
	// The obstacles that an alarm has stood for may take a moment longer to end than its cause.
	if t.hadAlarm && len(s.alarms) == 0 {
		t.since = nil
	}
	t.hadAlarm = len(s.alarms) > 0
	since := map[string]time.Time{}
	for _, obstacle := range s.obstacles {
		began, isOld := t.since[obstacle]
		if !isOld {
			began = s.at
		}
		since[obstacle] = began
	}
	t.since = since
	if s.answer != verdicts.Undecided || t.decidedAt.IsZero() {
		t.decidedAt = s.at
	}
	switch {
	case s.answer != verdicts.Undecided && len(s.obstacles) == 0:
		t.beganAt = time.Time{}
	case !t.isOpen():
		t.beganAt = t.findOverdue(s)
	}
}

// findOverdue returns when the oldest obstacle began that has lasted too long, or the zero time.
func (t *unknownTracker) findOverdue(s *status) (oldest time.Time) {
	limit := t.pageAfter
	// A defect that is about to raise an alarm is often the reason for the obstacle, and says more.
	if s.awaitsAlarm {
		limit = 3 * t.pageAfter
	}
	if s.at.Sub(t.decidedAt) >= max(maxUndecidedTime, limit) {
		return t.decidedAt
	}
	// For the same reason, an alarm stands for the obstacles that began before it or soon after it.
	var explainedUntil time.Time
	if len(s.alarms) > 0 {
		explainedUntil = s.alarms[len(s.alarms)-1].raisedAt.Add(t.pageAfter)
	}
	for _, began := range t.since {
		isOverdue := s.at.Sub(began) >= limit && began.After(explainedUntil)
		if isOverdue && (oldest.IsZero() || began.Before(oldest)) {
			oldest = began
		}
	}
	return oldest
}
