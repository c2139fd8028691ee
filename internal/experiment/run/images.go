package run

import (
	"errors"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file saves crash images during a run. recovery.go starts a run from one.

// savesImages reports whether the job asks for images, and its workload could go on from one.
func (j *Job) savesImages() bool {
	return j.Watch.Images != nil && j.Plan.Site.StartsNodes && load.CanResume(j.Plan.Work.Offer)
}

// withImageNeeds adds what the nodes need if the job saves images, or begins with one.
func (j *Job) withImageNeeds(needs place.Needs) place.Needs {
	switch {
	case j.Recovery != nil:
		needs.Hardware |= systems.EmptyDisks
		needs.Identity = j.Recovery.Source.Identity
		needs.Stopped = true
	case j.savesImages():
		needs.Hardware |= systems.Disks
		needs.Identity = new(systems.Identity)
	}
	return needs
}

// beginImages must be called when the clients are set up, before any fault.
func (r *activeRun) beginImages() {
	if !r.job.savesImages() {
		return
	}
	source := &crashimage.Source{
		System:    r.Site.System.Describe().Name,
		Workload:  r.Workload,
		KeysName:  load.KeysName(r.run),
		StartTook: r.startTook,
		Identity:  r.identity,
		Hide:      r.hide,
	}
	r.images = crashimage.NewSaver(*r.watch.Images, source, r.cluster.ClusterWithAbilities, r.rec)
	r.images.SaveControl()
}

// reportToImages makes a nemesis tell the saver of its faults and of the crash points, if the run saves images.
func (r *activeRun) reportToImages(n *nemesis.Nemesis) {
	if r.images != nil {
		n.Reached = r.images.Reached
		n.Injecting = r.images.BeforeFault
	}
}

// finishImages completes the images once the history is closed. If there are none, it gives up their ports.
func (r *activeRun) finishImages() {
	if r.job.Recovery != nil { // whose ports belong to the caller
		return
	}
	if r.images == nil {
		r.identity.Release()
		return
	}
	set := r.images.Set()
	events, err := folder.RecordedEvents(r.run)
	set.SetHistory(events, load.Named(r.Workload).IsNeededToResume)
	if err != nil {
		set.Images = nil
		set.Failure = errors.Join(set.Failure, err)
	}
	r.result.Images = set
}
