package own

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/systems"
)

// delays say how late a place may be.
type delays struct {
	// line is the time from when an instance prints a line until the line is in its file, or has the engine's timestamp.
	line time.Duration
	// silence is the time until the run would know of that line, or of the end of the process. Only an older silence
	// shows that nothing has changed.
	silence time.Duration
}

var (
	processDelays   = delays{silence: 100 * time.Millisecond}
	terminalDelays  = delays{line: 50 * time.Millisecond, silence: 250 * time.Millisecond}
	containerDelays = delays{line: 50 * time.Millisecond, silence: 500 * time.Millisecond}
	podDelays       = delays{line: 200 * time.Millisecond, silence: 3 * time.Second}
)

// wakeTime is how long a leader that wakes from a pause may take to print that it has lost the lead. Even the most
// careful one has to be scheduled first. Its work counts at once.
const wakeTime = 100 * time.Millisecond

// instance turns the output of one instance into signs of its role.
type instance struct {
	name     string
	patterns lineMatcher
	delays   delays
	shards   *shardWatch // of all instances

	mu sync.Mutex
	// output is the file with the lines of a process. It is nil for a container, whose lines its place brings.
	output *serverlog.Reader
	// All lines up to completeUntil have arrived. streamAsked is when the open stream of a container was asked for, or zero.
	completeUntil, streamAsked time.Time
	// worstDelay is how late a line of an open stream has been.
	worstDelay time.Duration

	leads bool
	// unchangedAt is the last time at which the instance was said to have its present role.
	unchangedAt time.Time
	// Silence shows nothing from pausedAt to awakeAt, which is zero during a pause.
	pausedAt, awakeAt time.Time
	// killedAt is when a fault began to kill the present process, or zero.
	killedAt time.Time
	pending  []systems.RoleSign
	// lastWork is that of its present role, or nil.
	lastWork *systems.RoleSign

	matched map[systems.RoleSignKind]bool
	// lacksToken is set if the pattern for work has a group, and some line had no number there.
	lacksToken bool
	blocks     blockWatch
	// overdue is how late a line was that disproved what silence had been taken to show, or 0.
	overdue time.Duration
	failure error
}

// signs returns what the instance has shown since the last call. Its process was not known to have ended at alive.
func (in *instance) signs(alive time.Time) []systems.RoleSign {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.read(false)
	in.noteUnchanged(in.silentUntil(alive))
	signs := in.pending
	in.pending = nil
	return signs
}

// silentUntil returns the time up to which the lack of news shows that nothing has changed. It must be called with the
// lock held, like the methods up to noteUnchanged.
func (in *instance) silentUntil(now time.Time) time.Time {
	until := now.Add(-max(in.delays.silence, 2*in.worstDelay))
	isFollowed := !in.streamAsked.IsZero() && in.streamAsked.Before(until)
	if complete := in.completeUntil.Add(-in.delays.line); !isFollowed && complete.Before(until) {
		return complete
	}
	return until
}

// read takes the new lines of a process.
func (in *instance) read(hasEnded bool) {
	if in.output == nil || len(in.patterns) == 0 {
		return
	}
	since := in.completeUntil
	in.completeUntil = time.Now()
	err := in.output.NewLines(hasEnded, func(line string) { in.takeLine(line, since, time.Now(), in.completeUntil) })
	in.failure = cmp.Or(in.failure, err)
}

// takeLine takes one that reached its file or its engine between two times. Lines that came together have about the
// same arrival.
func (in *instance) takeLine(printed string, from, to, arrival time.Time) {
	line := serverlog.WithoutColours(printed)
	signs := in.patterns.signs(line, from.Add(-in.delays.line), to)
	in.blocks.add(len(printed)+len("\n"), arrival, slices.ContainsFunc(signs, in.dependsOn))
	for _, sign := range signs {
		in.matched[sign.Kind] = true
		if sign.Kind == systems.Working {
			in.lacksToken = in.lacksToken || (sign.Token == histories.Version{} && in.patterns[sign.Kind].NumSubexp() > 0)
			in.lastWork = &sign
		} else {
			in.shards.add(in.name, sign.Kind, line)
			in.takeRole(sign)
		}
		in.pending = append(in.pending, sign)
	}
}

// dependsOn reports whether a sign is of the kind that the verdict needs most: a role, or work if roles are asked for.
func (in *instance) dependsOn(sign systems.RoleSign) bool {
	return sign.Kind != systems.Working || in.patterns[systems.Leading] == nil
}

func (in *instance) takeRole(sign systems.RoleSign) {
	leads := sign.Kind == systems.Leading
	if leads != in.leads && in.unchangedAt.After(sign.Until) {
		in.overdue = max(in.overdue, time.Since(sign.Until))
	}
	in.noteUnchanged(sign.Since)
	in.leads = leads
	if !leads {
		in.lastWork = nil
	}
}

// noteUnchanged notes that the instance had printed nothing new about its role at some time.
func (in *instance) noteUnchanged(at time.Time) {
	wasAsleep := !in.pausedAt.IsZero() && at.After(in.pausedAt) && (in.awakeAt.IsZero() || at.Before(in.awakeAt))
	wasKilled := !in.killedAt.IsZero() && at.After(in.killedAt)
	if in.patterns[systems.Leading] == nil || (in.leads && (wasAsleep || wasKilled)) {
		return
	}
	sign := systems.RoleSign{Kind: systems.Following, Since: at, Until: at}
	if in.leads {
		sign.Kind = systems.Leading
	}
	in.unchangedAt = at
	in.pending = append(in.pending, sign)
}

// takeStamped takes a line of a container.
func (in *instance) takeStamped(line string, from, to time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !in.streamAsked.IsZero() && from.After(in.streamAsked) {
		in.worstDelay = max(in.worstDelay, time.Since(to))
	}
	in.takeLine(strings.TrimRight(line, "\r\n"), from, to, from)
}

// noteStream is systems.Instances.Asked.
func (in *instance) noteStream() (answered func(isComplete bool)) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.streamAsked = time.Now()
	return func(isComplete bool) {
		in.mu.Lock()
		defer in.mu.Unlock()
		if isComplete {
			in.completeUntil = in.streamAsked
		}
		in.streamAsked = time.Time{}
	}
}

// beginRun forgets what went wrong before it. It shows the leader's last work again, since the next may come only
// after the first fault.
func (in *instance) beginRun() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.overdue = 0
	in.shards.beginRun()
	if in.lastWork != nil && in.leads {
		in.pending = slices.Insert(in.pending, 0, systems.RoleSign{Kind: systems.Leading, Since: in.lastWork.Since, Until: in.lastWork.Until}, *in.lastWork)
	}
}

// noteEnd notes that its process has ended, and its role with it. All its lines have arrived by now, so they show
// whether it had the role until a kill.
func (in *instance) noteEnd() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.read(true)
	if !in.killedAt.IsZero() {
		in.noteUnchanged(in.killedAt.Add(-in.delays.line))
	}
	in.killedAt = time.Time{}
	in.leads = false
	in.lastWork = nil
	in.blocks.endProcess()
	in.shards.endProcess(in.name)
	in.pending = append(in.pending, systems.RoleSign{Kind: systems.Following, Since: time.Now().Add(-in.delays.silence), Exited: true})
}

// noteKill says when a kill began, or with zero that it failed.
func (in *instance) noteKill(at time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.killedAt = at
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

// whyUntimely returns why the times of its lines cannot be trusted, or "". remedy is for output in blocks.
func (in *instance) whyUntimely(remedy string) string {
	in.mu.Lock()
	defer in.mu.Unlock()
	switch {
	case in.blocks.isBuffered():
		return "the output of " + in.name + " arrived in blocks of several kilobytes, so it is not known when it led. " + remedy
	case in.overdue > 0:
		return fmt.Sprintf("a line about the role of %s arrived %v late, so its silence shows nothing. Run again when the engine is less busy",
			in.name, in.overdue.Round(time.Millisecond))
	}
	return ""
}

func (in *instance) close() error {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.output != nil {
		in.output.Close()
	}
	in.patterns = nil
	return in.failure
}
