package experiment

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// Some defaults of a run depend on its other settings. The functions in this file apply those rules. Their
// parameter given reports whether the user has set a setting, such as "faults", for this one run.

// AdjustToGiven changes the defaults that do not fit the given settings, as the command "stalemate run" does:
//
//   - The simulator injects Faults only if they are given. They then replace its default trouble, but are added to
//     a trouble that is given too.
//   - Unless its seed is given, a simulation uses the first seed that triggers the race of its trouble.
//   - The user's containers get the workload and the faults of [Experiment.UseContainerDefaults].
//   - The trouble last-replica gives the run's topic two replicas, of which one must be in sync, unless that topic
//     is like one of the user's. This changes System.
//   - Unless its time is given, the run is as long as [Experiment.FitLoad] says, and stops once it is certain to fail.
func (x *Experiment) AdjustToGiven(given func(setting string) bool) {
	if x.Place == systems.Simulator && given("faults") {
		x.SimulateFaults = true
		if !given("trouble") {
			x.Trouble = ""
		}
	}
	x.endsAtFailure = !given("time") && !given("stop-on-violation")
	x.isSeedOpen = !given("seed")
	if slices.ContainsFunc(systems.HostSettings(), given) {
		x.UseContainerDefaults(given)
	}
	x.useTopicSettingsOfTrouble(given)
	if !given("time") {
		x.FitLoad()
	}
}

// AdjustFileToGiven comes before [Experiment.AdjustToGiven] for an experiment from [ReadFile]. Given faults replace
// the file's schedule. Unless a time is given, a schedule or an election lasts as long as its faults need.
func (x *Experiment) AdjustFileToGiven(given func(setting string) bool) {
	if given("faults") {
		x.Schedule = ""
	}
	described, isDescribed := x.System.(*own.System)
	isElection := isDescribed && described.IsElection()
	if (x.Schedule != "" || isElection) && !given("time") {
		x.FitLoad()
	}
}

// HasDefaultLoad reports whether the length of the run was left open.
func (x *Experiment) HasDefaultLoad() bool { return x.planSettings().HasDefaultLoad(x.System) }

// IgnoredByTrouble returns the given settings that have no effect, because a trouble on real nodes has its own
// faults and times.
func (x *Experiment) IgnoredByTrouble(given func(setting string) bool) []string {
	if _, isTrouble := troubles.Named(x.Trouble); !isTrouble || x.Place == systems.Simulator || given("faults") {
		return nil
	}
	return slices.DeleteFunc([]string{"fault-every", "fault-for", "faults-at-once", "delay"}, func(setting string) bool { return !given(setting) })
}
