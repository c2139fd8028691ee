package hunt

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A finding of a recovery keeps its image, from which one command repeats it. The hunt then looks for a schedule that
// shows it on a running cluster too: the faults of the image's trial, and the crash at the same pass of its point.

// Recovery is how a finding showed in a recovery from a crash image.
type Recovery struct {
	// Run has the image in its folder, unless WhyNoImage says why not.
	Run           string `json:"run"`
	WhyNoImage    string `json:"why_no_image,omitempty"`
	Flags         []Flag `json:"flags"`
	MajorityFirst bool   `json:"majority_first,omitempty"`
	Repeats       int    `json:"repeats"`
	Failures      int    `json:"failures"`
	// Scheduled is set once the finding's schedule has shown it on a running cluster.
	Scheduled bool `json:"scheduled,omitempty"`
}

// hasImage reports whether a finding can be repeated from an image.
func (f *Finding) hasImage() bool { return f.Recovery != nil && f.Recovery.WhyNoImage == "" }

// hasSchedule reports whether the faults of a finding's trial have shown it.
func (f *Finding) hasSchedule() bool { return f.Recovery == nil || f.Recovery.Scheduled }

// recordRecovery saves the outcome of a recovery. name is what the progress calls it.
func (h *Hunt) recordRecovery(j *trialJob, name string) error {
	s := h.state
	if len(j.symptoms) == 0 {
		h.Say("  %s %s", name, strings.TrimSuffix(j.result+": "+j.describeFailure(), ": "))
		if sample := recoverySample(j.result); sample != "" {
			s.setSampleRun(sample, j.name())
			s.whyOfSample[sample] = j.describeFailure()
		}
	}
	whyNoImage := ""
	if len(j.symptoms) > 0 {
		if err := j.recovery.CheckSecrets(); err != nil {
			whyNoImage = err.Error()
		}
	}
	for _, symptom := range j.symptoms {
		schedule := j.source.scheduleFor(*j.recovery, h.writeTimeout(j.Flags))
		f := &Finding{Symptom: symptom, Seen: 1, After: s.Covered.Time, Drawn: schedule.faultCount(), CrashAt: &j.recovery.Crashes[0]}
		f.setExample(schedule, j.trialOutcome)
		f.Length = nil
		f.Suspects = nil
		f.Recovery = &Recovery{Run: f.Run, WhyNoImage: whyNoImage, Flags: j.Flags, MajorityFirst: j.recovery.MajorityFirst}
		if s.add(f) == f {
			h.Say("  %s found: %v", name, symptom)
		} else {
			h.Say("  %s again: %v", name, symptom)
		}
	}
	if len(j.symptoms) > 0 && whyNoImage == "" && slices.Contains(s.keptRuns(), j.name()) {
		image := *j.recovery
		if j.onOtherPorts { // so that a repeat does not depend on any
			image = image.WithOtherPorts()
		}
		if err := outfile.Owned(filepath.Join(j.dir, crashimage.FileName)).WriteWith(image.Write); err != nil {
			return err
		}
	}
	return s.saveWithRun(j.trialOutcome)
}

// recoverySample returns the key in State.Samples for a recovery with some result, or "" if its run is not kept.
func recoverySample(result string) string {
	switch result {
	case passed, ignored:
		return ""
	case suspected: // which decides the result of the hunt
		return suspected
	}
	return troubledRecovery
}

// writeTimeout returns how long a cluster with some flags may take until it accepts writes again.
func (h *Hunt) writeTimeout(flags []Flag) time.Duration {
	x, _ := h.prepareExperiment(flags) // a trial has run with them
	return x.System.Describe().Usual.WriteTimeout()
}

// scheduleFor returns the trial with a crash like that of a recovery. Where the recovery has a majority first, a
// schedule can only come close: it crashes the one node, and takes the leader away, or a follower if that node leads.
func (s *imageSource) scheduleFor(r crashimage.Recovery, writeTimeout time.Duration) Trial {
	crash := r.Crashes[0]
	action := "kill"
	if crash.PowerLoss {
		action = "power-loss"
	}
	within := 2*s.took + writeTimeout
	atPoint := func(fault string, length time.Duration) Fault {
		return Fault{For: length, What: fmt.Sprintf("%s on %v #%d within %v", fault, crash.CrashPoint, r.Pass, within.Round(time.Second))}
	}
	crashes := []Fault{atPoint(action+"-all", timeStep)}
	if r.MajorityFirst {
		repairer := "kill-leader"
		if crash.Role == string(nemesis.AtLeader) {
			repairer = "kill-follower"
		}
		crashes = []Fault{atPoint(repairer, writeTimeout/2), atPoint(action+"-node", timeStep)}
	}
	end := scheduleEnd(s.trial.Faults) + timeStep
	lines := slices.Concat(crashes, s.trial.Faults, []Fault{
		{At: end, For: writeTimeout, What: nemesis.Triggered.Await()},
		{At: end + timeStep, For: writeTimeout, What: nemesis.Recovered.Await()},
	})
	return Trial{Flags: s.trial.Flags, Faults: lines}
}

// trialOfImage returns the trial that has saved the image of a finding without a schedule. It undoes scheduleFor.
func (f *Finding) trialOfImage() Trial {
	const closingLines = 2
	crashLines := 1
	if f.Recovery.MajorityFirst {
		crashLines = 2
	}
	lines := f.Trial.Faults
	if len(lines) < crashLines+closingLines { // only if hunt.json was edited
		return f.Trial
	}
	return Trial{Flags: f.Trial.Flags, Faults: lines[crashLines : len(lines)-closingLines]}
}

// imageFlag returns the flag that starts a run from the image in dir.
func imageFlag(dir string) Flag {
	return Flag{Name: lab.CrashImageSetting, Value: filepath.Join(dir, crashimage.FileName)}
}

// repeatRecovery measures how often the image of a finding fails.
func (h *Hunt) repeatRecovery(ctx context.Context, f *Finding) error {
	if !f.hasImage() {
		return nil
	}
	t := Trial{Flags: append(slices.Clone(f.Recovery.Flags), imageFlag(h.state.runDir(f.Recovery.Run)))}
	return h.repeat(ctx, f, t, &f.Recovery.Repeats, &f.Recovery.Failures)
}

// findSchedule plays the schedule of a recovery's finding until it shows the finding, and reports whether it has.
func (s *shrinker) findSchedule() bool {
	s.Say("looking for a schedule that shows %v, for up to %v", s.Symptom, s.timeLeft())
	s.attempts = s.maxAttempts()
	return s.reproducesWith(s.Trial)
}

// saveImage puts the image of a finding into its folder, beside the report.
func (s *State) saveImage(f *Finding) error {
	image, err := os.ReadFile(filepath.Join(s.runDir(f.Recovery.Run), crashimage.FileName))
	if err != nil {
		return err
	}
	return writeIfChanged(s.findingDir(f), crashimage.FileName, string(image))
}

// recoveryStanding says in sentences how a recovery has shown the finding.
func (f *Finding) recoveryStanding() string {
	r := f.Recovery
	text := fmt.Sprintf("In a crash image, %v, and the other nodes were killed. ", f.CrashAt)
	if r.MajorityFirst {
		text += "A majority with that node was started first. "
	}
	text += fmt.Sprintf("Seen in %s, first after %v. ", english.Count(f.Seen, "recovery"), f.After.Round(time.Second))
	switch {
	case !f.hasImage():
		text += "The image was not kept, since " + r.WhyNoImage + ". "
	case r.Repeats > 0:
		text += fmt.Sprintf("The image failed in %d of %s. ", r.Failures, english.Count(r.Repeats, "repeat"))
	}
	return text
}

// crashes returns the crashes at points that have shown a finding.
func (f *Finding) crashes() []crashimage.Crash {
	if f.CrashAt == nil {
		return nil
	}
	return append([]crashimage.Crash{*f.CrashAt}, f.AlsoAt...)
}

// hasFindingAt reports whether a crash at a point has shown a finding. More crashes there would only repeat it.
func (s *State) hasFindingAt(point nemesis.CrashPoint) bool {
	return slices.ContainsFunc(s.Findings, func(f *Finding) bool {
		return slices.ContainsFunc(f.crashes(), func(c crashimage.Crash) bool { return c.CrashPoint == point })
	})
}

// hasPointOf reports whether two findings have no crash point, or are at the same step of the server. The files are
// often unsafe from one operation to the next, so two operations in a row count as one step.
func (f *Finding) hasPointOf(g *Finding) bool {
	if f.CrashAt == nil || g.CrashAt == nil {
		return f.CrashAt == g.CrashAt
	}
	return slices.ContainsFunc(g.crashes(), func(c crashimage.Crash) bool {
		return c.Op == f.CrashAt.Op || c.Op == f.CrashAt.Previous || c.Previous == f.CrashAt.Op
	})
}

// addCrashesOf notes that the crashes of another finding have shown this one.
func (f *Finding) addCrashesOf(other *Finding) {
	for _, c := range other.crashes() {
		if f.CrashAt != nil && !slices.Contains(f.crashes(), c) {
			f.AlsoAt = append(f.AlsoAt, c)
		}
	}
}
