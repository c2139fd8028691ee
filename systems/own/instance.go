package own

import (
	"cmp"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/systems"
)

// delays say how late a place may show a line that an instance has printed, and that its process has ended. Until
// then, silence does not prove that a leader goes on.
type delays struct{ line, exit time.Duration }

var (
	containerDelays = delays{line: 50 * time.Millisecond, exit: 500 * time.Millisecond}
	podDelays       = delays{line: 200 * time.Millisecond, exit: 3 * time.Second}
)

// wakeTime is how long a leader that wakes from a pause may take to print that it has lost the lead. Even the most
// careful one has to be scheduled first. Its work counts at once.
const wakeTime = 100 * time.Millisecond

// instance turns the output of one instance into signs of its role.
type instance struct {
	patterns lineMatcher
	delays   delays

	mu     sync.Mutex
	output serverlog.Reader
	// readAt is when the last reading began. No line that is still unread had arrived by then.
	readAt time.Time
	leads  bool
	// Silence shows nothing from pausedAt to awakeAt, which is zero during a pause.
	pausedAt, awakeAt time.Time
	pending           []systems.RoleSign
	matched           map[systems.RoleSignKind]bool
	// lacksToken is set if the pattern for work has a group, and some line had no number there.
	lacksToken bool
	failure    error
}

// signs returns what the instance has shown since the last call. Its process was not known to have ended at alive.
func (in *instance) signs(alive time.Time) []systems.RoleSign {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.read(false)
	if in.leads {
		in.noteUnchanged(alive.Add(-in.delays.exit))
	} else {
		in.noteUnchanged(in.readAt.Add(-in.delays.line))
	}
	signs := in.pending
	in.pending = nil
	return signs
}

// read must be called with the lock held, like the two methods that follow.
func (in *instance) read(hasEnded bool) {
	since := in.readAt.Add(-in.delays.line)
	in.readAt = time.Now()
	if len(in.patterns) == 0 {
		return
	}
	err := in.output.NewLines(hasEnded, func(line string) {
		for _, sign := range in.patterns.signs(line, since) {
			in.note(sign)
		}
	})
	in.failure = cmp.Or(in.failure, err)
}

func (in *instance) note(sign systems.RoleSign) {
	in.matched[sign.Kind] = true
	if sign.Kind == systems.Working {
		in.lacksToken = in.lacksToken || (sign.Token == histories.Version{} && in.patterns[sign.Kind].NumSubexp() > 0)
	} else {
		in.noteUnchanged(sign.Since)
		in.leads = sign.Kind == systems.Leading
	}
	in.pending = append(in.pending, sign)
}

// noteUnchanged notes that the instance had printed nothing new about its role at some time.
func (in *instance) noteUnchanged(at time.Time) {
	wasAsleep := !in.pausedAt.IsZero() && at.After(in.pausedAt) && (in.awakeAt.IsZero() || at.Before(in.awakeAt))
	switch {
	case in.patterns[systems.Leading] == nil:
	case !in.leads:
		in.pending = append(in.pending, systems.RoleSign{Kind: systems.Following, Since: at})
	case !wasAsleep:
		in.pending = append(in.pending, systems.RoleSign{Kind: systems.Leading, Since: at})
	}
}

// noteEnd notes that its process has ended, and its role with it.
func (in *instance) noteEnd() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.read(true)
	in.leads = false
	in.pending = append(in.pending, systems.RoleSign{Kind: systems.Following, Since: in.readAt.Add(-in.delays.exit)})
}

// noteKill notes that it had its role until now. Otherwise the last seconds of a pod would stay unproven.
func (in *instance) noteKill() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.read(false)
	in.noteUnchanged(in.readAt.Add(-in.delays.line))
}

func (in *instance) notePause() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.pausedAt = time.Now()
	in.awakeAt = time.Time{}
}

func (in *instance) noteWaking() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.awakeAt = time.Now().Add(wakeTime)
}

func (in *instance) hasMatched(kind systems.RoleSignKind) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.matched[kind]
}

func (in *instance) hasLackedToken() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.lacksToken
}

func (in *instance) close() error {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.output.Close()
	in.patterns = nil
	return in.failure
}
