// Package lab says what a hunt needs from the place in which its trials run. Package servers implements it
// for processes, containers and pods, and package inprocess for virtual time. So a hunt imports no system.
package lab

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// Lab makes the experiments of a hunt.
type Lab interface {
	// Prepare returns an experiment without faults, with a system of its own. It ignores flags that are no
	// settings.
	Prepare([]Flag) (Experiment, error)
	// Clean undoes what the runs in a store have left, if they were killed.
	Clean(store string) error
}

// Flag is a flag of the command run.
type Flag struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

func (f Flag) String() string { return "--" + f.Name + "=" + shell.Word(f.Value) }

// Find returns the setting with a name.
func Find(settings []systems.Setting, name string) (systems.Setting, bool) {
	for _, s := range settings {
		if s.Name == name {
			return s, true
		}
	}
	return systems.Setting{}, false
}

// Apply sets the settings that flags name.
func Apply(settings []systems.Setting, flags []Flag) error {
	for _, f := range flags {
		if s, ok := Find(settings, f.Name); ok {
			if err := s.Set(f.Value); err != nil {
				return fmt.Errorf("%v: %w", f, err)
			}
		}
	}
	return nil
}

// Experiment is what a trial does besides its faults. Fields without a comment are as in experiment.Experiment.
type Experiment struct {
	System                systems.System
	Place                 systems.Place
	Adopts                bool
	Workload              string
	Clients               int
	Rate                  float64
	Load, Settle, Timeout time.Duration
	// UsualTimeout is the default of Timeout.
	UsualTimeout time.Duration

	Traits Traits

	Settings []systems.Setting
	// Open reports whether a hunt may vary a setting of the load. It may not if an experiment file gives it.
	Open func(setting string) bool
	// Choices, if not nil, returns the settings to vary besides the system's own choices, given how long a failover
	// takes and whether the workload overwrites values. They replace the usual ones of the load.
	Choices func(failover time.Duration, overwrites bool) []systems.Choice
	// Dispensable names the settings among Choices that disturb the cluster unless they are 0.
	// Shrinking tries to do without each.
	Dispensable []string
	// FirstStartFaults, if not nil, returns the ways to crash a node in its first start by some actions, such as kill.
	FirstStartFaults func(actions []string) systems.Choice

	Check func() error
	Shape func(context.Context) (systems.Shape, error)
	// HasDisks reports whether this machine can break the disks of the nodes.
	HasDisks func(context.Context) bool
	Run      func(context.Context, Job) Ended
	// Compare is nil unless the lab is seeded: the same job should then give the same run. It says where the runs
	// in two folders first differ, or returns "".
	Compare func(first, second string) (string, error)
}

// MovesSetting ends a schedule in virtual time after so many moves.
const MovesSetting = "moves"

// CrashImageSetting starts real servers from the file of a crash image.
const CrashImageSetting = "crash-image"

// FirstStartSetting crashes a node in virtual time before the load.
const FirstStartSetting = "first-start"

// FailOnFirstStartSetting says whether it is a finding if the cluster does not come up after such a crash.
const FailOnFirstStartSetting = "fail-on-first-start"

// Traits are what a hunt may rely on in a lab. Real servers have none of them.
type Traits struct {
	// Cheap is true if a new cluster costs almost nothing, so that a hunt has thousands of trials.
	Cheap bool
	// Undisturbed is true if neither other trials nor a busy machine can make a trial fail or time out.
	Undisturbed bool
	// OneShape is true if no setting that a hunt varies changes which faults are possible.
	OneShape bool
}

// Job is one run of an experiment.
type Job struct {
	// Store is a folder of its own, and Schedule a file in it. The run lasts as long as that needs. Without
	// a schedule, it lasts for Load.
	Store, Schedule string
	Load            time.Duration
	// Settle and Timeout replace the experiment's settings, and so does Healthy unless it is 0.
	Settle, Timeout, Healthy time.Duration
	CheckTimeout             time.Duration
	// Required goes into run.json. It may be nil.
	Required *runs.Required
	Ignore   Ignored

	// These are as in experiment.Watch. A lab in virtual time calls only Enough, since its cluster is never
	// overloaded.
	Fault   func(what string)
	Overdue func() (again bool)
	Enough  func() bool
	Images  *crashimage.Request

	// Recovery, if not nil, is the image from which the nodes start, in place of the load and the faults.
	Recovery *crashimage.Recovery
}

// Ended is a run that is over. Run, Verdict and Failure are what experiment.Run returns.
type Ended struct {
	Run     *runs.Run
	Verdict *verdicts.Verdict
	Failure error
	// Mistaken is set if the failure is a mistake in the description of the system.
	Mistaken bool
	// Invariant is set if the failure is that the nodes did something which must never happen, and says what.
	Invariant string
	// IgnoredInvariant is one of Job.Ignore, after which the run went on.
	IgnoredInvariant string
	// Unformed is set if the failure is that the cluster did not come up after a fault of FirstStartFaults.
	Unformed bool
	// GaveUpOnPeer is set if, besides, another node has exited, as one does that cannot join the node that crashed.
	GaveUpOnPeer bool
	// FailedTest is set if a node has called a method such as Error of its Go test.
	FailedTest bool
	// Chosen are the settings that the lab has chosen, and that the same run needs.
	Chosen []Flag
	// Images and MajorityServed are as in experiment.Result.
	Images         *crashimage.Set
	MajorityServed bool
	Progress
}

// Progress is what became of a run's schedule.
type Progress struct {
	// Started is set if the cluster came up, and Length is for how long clients worked.
	Started bool
	Length  time.Duration
	// LeftOut counts why faults were not played. Stalled is set if the schedule ended with nemesis.ErrNotRecovered.
	LeftOut map[string]int
	Stalled bool
}

// Loaded is meant for experiment.Watch.Load.
func (p *Progress) Loaded(elapsed, _ time.Duration, _ workloads.Counts) { p.Length = elapsed }

// Skipped is meant for experiment.Watch.Skipped.
func (p *Progress) Skipped(_ nemesis.Step, why error) {
	if errors.Is(why, nemesis.ErrNoLeader) {
		why = nemesis.ErrNoLeader // without what each node answered, so that reasons can be counted
	}
	if p.LeftOut == nil {
		p.LeftOut = map[string]int{}
	}
	p.LeftOut[why.Error()]++
	p.Stalled = errors.Is(why, nemesis.ErrNotRecovered)
}
