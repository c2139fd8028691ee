package hunt

import (
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Flag is a setting that the hunt or its user has chosen.
type Flag = lab.Flag

func formatFlags(flags []Flag) (text string) {
	for _, f := range flags {
		text += " " + f.String()
	}
	return text
}

// Fault is a line of a schedule.
type Fault struct {
	At   time.Duration `json:"at_ns"`
	For  time.Duration `json:"for_ns"`
	What string        `json:"what"` // the rest of the line
}

// Trial is one run: the flags that the hunt chose, and the faults in order of time.
type Trial struct {
	Flags  []Flag  `json:"flags"`
	Faults []Fault `json:"faults"`
	// Rounds is how many times in a row the faults are played; 0 means once.
	Rounds int `json:"rounds,omitempty"`

	// enough, if not nil, is asked after each move whether to leave out the others.
	enough func() bool
	// images, if not nil, says which crash images the trial saves. whyNoImages is as in imageRequest.
	images      *crashimage.Request
	whyNoImages string
	// recovery, if not nil, is the image from which the trial starts. It then has no faults.
	recovery *crashimage.Recovery
	// mayStall is set if a stall is expected, and so need not be proven.
	mayStall bool
	// explores is set for the trials of exploring_moves.go.
	explores bool
}

func (t Trial) startsFromImage() bool {
	return t.recovery != nil || slices.ContainsFunc(t.Flags, func(f Flag) bool { return f.Name == lab.CrashImageSetting })
}

// allLines returns the lines of all rounds.
func (t Trial) allLines() (all []Fault) {
	for round := range max(t.Rounds, 1) {
		all = append(all, shiftLines(t.Faults, time.Duration(round)*(scheduleEnd(t.Faults)+timeStep))...)
	}
	return all
}

func (t Trial) scheduleText() string {
	var text strings.Builder
	for _, f := range t.allLines() {
		text.WriteString("at " + f.At.String())
		if f.For > 0 {
			text.WriteString(" for " + f.For.String())
		}
		text.WriteString(" " + f.What + "\n")
	}
	return text.String()
}

// faultCount counts the faults of one round.
func (t Trial) faultCount() int { return len(slices.DeleteFunc(slices.Clone(t.Faults), Fault.isAwait)) }

// isAwait reports whether a line awaits a state of the cluster, and so is no fault.
func (f Fault) isAwait() bool {
	return slices.ContainsFunc(nemesis.States(), func(s nemesis.State) bool { return s.Await() == f.What })
}

func (f Fault) awaitsEvent() bool { return f.What == nemesis.Triggered.Await() }

func shiftLines(lines []Fault, by time.Duration) []Fault {
	lines = slices.Clone(lines)
	for i := range lines {
		lines[i].At += by
	}
	return lines
}

// scheduleEnd returns when the last fault ends, by the clock of the schedule.
func scheduleEnd(faults []Fault) (last time.Duration) {
	for _, f := range faults {
		last = max(last, f.At)
		if !f.isAwait() {
			last = max(last, f.At+f.For)
		}
	}
	return last
}

// settingsOf returns the faults and events of an experiment's system, whatever its cluster is like.
func settingsOf(x lab.Experiment) (settings nemesis.Settings) {
	can := x.System.Abilities()
	if can.Adoption == nil || !x.Adopts { // a built-in system's own faults need servers that stalemate has started
		settings.Own = nemesis.OwnFaultsOf(x.System)
	}
	if can.Signs != nil {
		settings.Signs = can.Signs()
	}
	return settings
}

// playedFaults returns the faults of the schedule that a run wrote, in which the targets are named.
// If that cannot be read, as after a full disk, it returns the trial's own faults.
func (t Trial) playedFaults(schedule []byte, settings nemesis.Settings) []Fault {
	steps, err := nemesis.ParseSteps(schedule, runs.ScheduleFile, settings)
	if err != nil {
		return t.Faults
	}
	return Lines(steps)
}

// Lines returns the lines of a schedule.
func Lines(steps nemesis.Script) (lines []Fault) {
	for _, s := range steps {
		lines = append(lines, Fault{s.At(), s.For(), s.What()})
	}
	return lines
}

// suspectFaults returns the faults of a run that took effect, and began before a moment unless that is 0.
func suspectFaults(played []Fault, tested []verdicts.TestedFault, moment time.Duration, settings nemesis.Settings) (faults []Fault) {
	tested = slices.Clone(tested)
	for _, line := range played {
		steps, _ := nemesis.ParseSteps([]byte(Trial{Faults: []Fault{line}}.scheduleText()), "", settings)
		// Lines and faults of one name are in the same order.
		i := slices.IndexFunc(tested, func(f verdicts.TestedFault) bool { return len(steps) > 0 && f.Name == steps[0].Fault().Name() })
		if i < 0 {
			continue
		}
		f := tested[i]
		acted := f.TookEffect || len(f.Disks) > 0 // a power loss that dropped nothing has still killed
		if acted && (moment == 0 || f.FromMS == nil || millisToDuration(*f.FromMS) < moment) {
			faults = append(faults, line)
		}
		tested = slices.Delete(tested, i, i+1)
	}
	return faults
}

// upTo returns the lines of a schedule up to the end of the move that has a fault.
func upTo(lines []Fault, last Fault) []Fault {
	for i := slices.Index(lines, last); i >= 0 && i < len(lines); i++ {
		if lines[i].awaitsRecovery() {
			return lines[:i+1]
		}
	}
	return lines
}

// closeGaps shortens each time without a fault to at most gap.
func closeGaps(faults []Fault, gap time.Duration) (closed []Fault) {
	var saved time.Duration
	for _, f := range faults {
		saved += max(0, f.At-saved-scheduleEnd(closed)-gap)
		f.At -= saved
		closed = append(closed, f)
	}
	return closed
}

// prepareExperiment returns the experiment with these flags and, after them, the user's.
func (h *Hunt) prepareExperiment(flags []Flag) (lab.Experiment, error) {
	return h.Lab.Prepare(slices.Concat(flags, h.Flags))
}
