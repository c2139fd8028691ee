package experiment

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// crashImageSettings returns that setting, if a run can start the system's nodes.
func (x *Experiment) crashImageSettings(d systems.Description) []systems.Setting {
	ours := slices.DeleteFunc(slices.Clone(d.Places), func(p systems.Place) bool { return p != systems.Processes && p != systems.Containers })
	if len(ours) == 0 {
		return nil
	}
	return []systems.Setting{{
		Name:   "crash-image",
		Group:  systems.GroupFaults,
		To:     &x.CrashImage,
		Given:  &x.given.crashImage,
		Places: ours,
		Usage:  "start the nodes from this `file` of a hunt's finding, in place of the load and the faults",
	}}
}

// Recovering returns the experiment that starts the nodes from an image in memory.
func (x Experiment) Recovering(r crashimage.Recovery) Experiment {
	x.recovery = &r
	return x
}

// withoutFaultsIfRecovering returns the experiment without the faults of its system or its file, if it starts from an image.
func (x Experiment) withoutFaultsIfRecovering() Experiment {
	if x.recovery != nil || x.CrashImage != "" {
		x.Faults = "none"
		x.Schedule = ""
	}
	return x
}

// openRecovery returns the image from which the run starts, or nil. release gives up the ports of one that it has read.
func (x *Experiment) openRecovery() (r *crashimage.Recovery, release func(), err error) {
	if x.CrashImage == "" {
		return x.recovery, func() {}, nil
	}
	read, err := crashimage.Read(x.CrashImage)
	if err != nil {
		return nil, nil, &RefusedError{err}
	}
	return &read, read.Source.Identity.Release, nil
}
