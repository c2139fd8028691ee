package rolelines

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// newInstanceAfter returns an instance that printed one line a minute ago, and whose output is known to be
// complete for the next hour.
func newInstanceAfter(line string) *Instance {
	in := NewApplication(Patterns{Leads: "elected", Resigns: "resigned"}).Add("a1", Delays{})
	printed := time.Now().Add(-time.Minute)
	in.TakeStamped(line, printed, printed)
	in.NotePoll(time.Now().Add(time.Hour))
	in.Signs(printed)
	return in
}

// showsBySilence reports whether the instance's silence up to a time is taken to show a role.
func showsBySilence(in *Instance, kind systems.RoleSignKind, at time.Time) bool {
	return slices.ContainsFunc(in.Signs(at), func(sign systems.RoleSign) bool { return sign.Kind == kind })
}

// A paused leader cannot print that it has lost the lead. If its silence counted as a claim, even a leader
// that resigns as soon as it wakes would seem to overlap with its successor.
func TestTheSilenceOfAPausedLeaderIsNoClaim(t *testing.T) {
	in := newInstanceAfter("elected")
	beforePause := time.Now().Add(-time.Second)
	in.NotePause()
	if !showsBySilence(in, systems.Leading, beforePause) {
		t.Error("the silence before the pause does not show that it still led")
	}
	if showsBySilence(in, systems.Leading, time.Now().Add(time.Minute)) {
		t.Error("the silence during the pause counts as a claim")
	}

	beforeWaking := time.Now()
	in.NoteWaking()
	if showsBySilence(in, systems.Leading, beforeWaking.Add(maxWakeDelay/2)) {
		t.Error("the silence just after waking counts as a claim")
	}
	if !showsBySilence(in, systems.Leading, time.Now().Add(2*maxWakeDelay)) {
		t.Error("the silence long after waking does not show that it still leads")
	}
}

func TestAPausedFollowerStaysAFollower(t *testing.T) {
	in := newInstanceAfter("resigned")
	in.NotePause()
	if !showsBySilence(in, systems.Following, time.Now().Add(time.Minute)) {
		t.Error("the silence during the pause does not show that it still follows")
	}
}

func TestTheSilenceOfALeaderThatIsBeingKilledIsNoClaim(t *testing.T) {
	in := newInstanceAfter("elected")
	killedAt := time.Now()
	in.NoteKill(killedAt)
	if !showsBySilence(in, systems.Leading, killedAt.Add(-time.Second)) {
		t.Error("the silence before the kill does not show that it still led")
	}
	if showsBySilence(in, systems.Leading, killedAt.Add(time.Second)) {
		t.Error("the silence after the kill counts as a claim")
	}
}
