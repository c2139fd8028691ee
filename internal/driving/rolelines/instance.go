package rolelines

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// An instance shows its role in two ways. A line that matches a pattern shows a change. Silence shows
// that the role has not changed, which is what proves that an old leader went on. But silence counts
// only if a line would have arrived by now, and only while the instance was able to print. This file
// turns both into systems.RoleSign values. A "place" is where the instance runs, such as a local
// process, a container or a pod.

// Delays say how late a place may deliver the lines of an instance.
type Delays struct {
	// Line is the time from when an instance prints a line until the line is in its file, or has the
	// engine's timestamp.
	Line time.Duration
	// Silence is the time until the run would know of that line, or of the end of the process. Only
	// an older silence shows that nothing has changed.
	Silence time.Duration
}

// maxWakeDelay is how long a leader that wakes from a pause may take to print that it has lost the
// lead. Even the most careful one has to be scheduled first. Its work counts at once.
const maxWakeDelay = 100 * time.Millisecond

// Instance turns the output of one instance into signs of its role.
type Instance struct {
	Name     string
	patterns lineMatcher
	Delays   Delays
	shards   *shardWatch // shared by all instances

	mu sync.Mutex
	// Output is the file with the lines of a process. It is nil if the place brings the lines.
	Output *serverlog.Reader
	// All lines up to completeUntil have arrived. streamRequestedAt is when the open stream of a
	// container was asked for, or zero.
	completeUntil, streamRequestedAt time.Time
	// worstDelay is how late a line of an open stream has been.
	worstDelay time.Duration

	leads bool
	// unchangedAt is the last time at which the instance was said to have its current role.
	unchangedAt time.Time
	// Silence shows nothing from pausedAt to awakeAt, which is zero during a pause.
	pausedAt, awakeAt time.Time
	// killedAt is when a fault began to kill the current process, or zero.
	killedAt time.Time
	// pending has the signs that Signs has not yet returned.
	pending []systems.RoleSign
	// lastWork is the last work that it did in its current role, or nil.
	lastWork *systems.RoleSign

	// matched says which patterns have matched any line.
	matched map[systems.RoleSignKind]bool
	// lacksToken is set if the pattern for work has a group, and some line had no number there.
	lacksToken bool
	blocks     blockWatch
	// overdue is how late a line was that disproved what silence had been taken to show, or 0.
	overdue time.Duration
	failure error
}

// Signs returns what the instance has shown since the last call. alive is a time at which its process
// was not known to have ended.
func (in *Instance) Signs(alive time.Time) []systems.RoleSign {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.readNewLines(false)
	in.noteUnchanged(in.silentUntil(alive))
	signs := in.pending
	in.pending = nil
	return signs
}

// silentUntil returns the time up to which the lack of news shows that nothing has changed. It must
// be called with the lock held, like the methods up to noteUnchanged.
func (in *Instance) silentUntil(now time.Time) time.Time {
	until := now.Add(-max(in.Delays.Silence, 2*in.worstDelay))
	isFollowed := !in.streamRequestedAt.IsZero() && in.streamRequestedAt.Before(until)
	if complete := in.completeUntil.Add(-in.Delays.Line); !isFollowed && complete.Before(until) {
		return complete
	}
	return until
}

// readNewLines handles the lines that a local process has appended to its file. hasEnded is set if no
// more will come.
func (in *Instance) readNewLines(hasEnded bool) {
	if in.Output == nil || len(in.patterns) == 0 {
		return
	}
	since := in.completeUntil
	in.completeUntil = time.Now()
	err := in.Output.NewLines(hasEnded, func(line string) { in.handleLine(line, since, time.Now(), in.completeUntil) })
	in.failure = cmp.Or(in.failure, err)
}

// handleLine handles a line that reached its file or its engine between two times. Lines that came
// together have about the same arrival, which shows whether the output is buffered.
func (in *Instance) handleLine(printed string, from, to, arrival time.Time) {
	line := serverlog.WithoutColours(printed)
	signs := in.patterns.signs(line, from.Add(-in.Delays.Line), to)
	in.blocks.add(len(printed)+len("\n"), arrival, slices.ContainsFunc(signs, in.isNeededForVerdict))
	for _, sign := range signs {
		in.matched[sign.Kind] = true
		if sign.Kind == systems.Working {
			in.lacksToken = in.lacksToken || (sign.Token == histories.Version{} && in.patterns[sign.Kind].NumSubexp() > 0)
			in.lastWork = &sign
		} else {
			in.shards.add(in.Name, sign.Kind, line)
			in.handleRole(sign)
		}
		in.pending = append(in.pending, sign)
	}
}

// isNeededForVerdict reports whether the verdict depends on the time of a sign. That is true of a
// change of role. It is true of work only if there is no pattern for roles, because the instances are
// asked for them.
func (in *Instance) isNeededForVerdict(sign systems.RoleSign) bool {
	return sign.Kind != systems.Working || in.patterns[systems.Leading] == nil
}

// handleRole handles a line that shows a role. Until that line was printed, the instance still had
// its previous role.
func (in *Instance) handleRole(sign systems.RoleSign) {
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

// noteUnchanged notes that the instance had printed nothing new about its role at some time, and so
// still had its current role. A leader that is paused or being killed cannot print that it has lost
// the lead, so its silence shows nothing.
func (in *Instance) noteUnchanged(at time.Time) {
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

// TakeStamped handles a line that the place has received between two times.
func (in *Instance) TakeStamped(line string, from, to time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !in.streamRequestedAt.IsZero() && from.After(in.streamRequestedAt) {
		in.worstDelay = max(in.worstDelay, time.Since(to))
	}
	in.handleLine(strings.TrimRight(line, "\r\n"), from, to, from)
}

// NoteStream implements systems.Instances.Asked: the place has requested a stream of the output. It
// calls the result when the stream ends.
func (in *Instance) NoteStream() (answered func(isComplete bool)) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.streamRequestedAt = time.Now()
	return func(isComplete bool) {
		in.mu.Lock()
		defer in.mu.Unlock()
		if isComplete {
			in.completeUntil = in.streamRequestedAt
		}
		in.streamRequestedAt = time.Time{}
	}
}

// NotePoll implements systems.Instances.Polled: the place has delivered all lines up to a time.
func (in *Instance) NotePoll(completeUntil time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.completeUntil = completeUntil
}

// BeginRun forgets the late lines from before the run. It also repeats the leader's last work, since
// the next work may come only after the first fault.
func (in *Instance) BeginRun() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.overdue = 0
	in.shards.beginRun()
	if in.lastWork != nil && in.leads {
		in.pending = slices.Insert(in.pending, 0, systems.RoleSign{Kind: systems.Leading, Since: in.lastWork.Since, Until: in.lastWork.Until}, *in.lastWork)
	}
}

// NoteEnd notes that the instance's process has ended, and its role with it. All its lines have
// arrived by now, so they show whether it had the role until a kill.
func (in *Instance) NoteEnd() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.readNewLines(true)
	if !in.killedAt.IsZero() {
		in.noteUnchanged(in.killedAt.Add(-in.Delays.Line))
	}
	in.killedAt = time.Time{}
	in.leads = false
	in.lastWork = nil
	in.blocks.endProcess()
	in.shards.endProcess(in.Name)
	in.pending = append(in.pending, systems.RoleSign{Kind: systems.Following, Since: time.Now().Add(-in.Delays.Silence), Exited: true})
}

// NoteKill notes when a kill began. The zero time says that the kill failed.
func (in *Instance) NoteKill(at time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.killedAt = at
}

// NotePause says that a pause begins.
func (in *Instance) NotePause() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.pausedAt = time.Now()
	in.awakeAt = time.Time{}
}

// NoteWaking says that a pause has ended.
func (in *Instance) NoteWaking() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.awakeAt = time.Now().Add(maxWakeDelay)
}

// Leads reports whether the instance's last line about its role said that it leads.
func (in *Instance) Leads() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.leads
}

// HasMatched reports whether any of its lines has matched a pattern.
func (in *Instance) HasMatched(kind systems.RoleSignKind) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.matched[kind]
}

func (in *Instance) hasLackedToken() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.lacksToken
}

// whyTimesAreUnreliable says why the times of the instance's lines cannot be trusted, or returns "".
// remedy is the advice to give if the output is buffered.
func (in *Instance) whyTimesAreUnreliable(remedy string) string {
	in.mu.Lock()
	defer in.mu.Unlock()
	switch {
	case in.blocks.isBuffered():
		return "the output of " + in.Name + " arrived in blocks of several kilobytes, so it is not known when it led. " + remedy
	case in.overdue > 0:
		return fmt.Sprintf("a line about the role of %s arrived %v late, so its silence shows nothing. Run again when the engine is less busy",
			in.Name, in.overdue.Round(time.Millisecond))
	}
	return ""
}

// Close returns the first error in reading the output.
func (in *Instance) Close() error {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.Output != nil {
		in.Output.Close()
	}
	in.patterns = nil
	return in.failure
}
