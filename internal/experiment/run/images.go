package run

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file saves crash images during a run, and restores one at the beginning of a run. recovery.go then starts its nodes.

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
		Secrets:   r.mask,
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

// restoreImage gives the stopped nodes their files, and the history its beginning.
func (r *activeRun) restoreImage(w load.Work) error {
	image := r.job.Recovery
	servers := crashimage.Servers(r.cluster.ClusterWithAbilities)
	if saved := slices.Sorted(maps.Keys(image.Files)); !slices.Equal(saved, servers) {
		return fmt.Errorf("the image has the nodes %s, but this cluster has %s; use the flags of the finding's command", english.List(saved), english.List(servers))
	}
	for _, node := range servers {
		restore := systems.MachineAbilitiesOf(systems.MachineOf(r.cluster.ClusterWithAbilities, node)).RestoreDisk
		if restore == nil {
			return fmt.Errorf("the data of %s cannot be replaced", node)
		}
		if err := restore(image.Files[node], image.Source.Installations[node]); err != nil {
			return fmt.Errorf("restoring the data of %s: %w", node, err)
		}
	}
	r.startTook = image.Source.StartTook
	r.rec.Repeat(image.History, errCrashed)
	load.ResumerOf(w).Resume(image.History)
	return nil
}

// checkRecovery refuses an image that does not fit the plan.
func (j *Job) checkRecovery() error {
	if j.Recovery == nil {
		return nil
	}
	source := j.Recovery.Source
	system := j.Plan.Site.System.Describe().Name
	if source.System != system || source.Workload != j.Plan.Workload {
		err := fmt.Errorf("the image is of %s with the workload %s, and not of %s with %s", source.System, source.Workload, system, j.Plan.Workload)
		return &plan.RefusedError{Err: err}
	}
	if !j.Plan.Site.StartsNodes || !load.CanResume(j.Plan.Work.Offer) {
		return &plan.RefusedError{Err: errors.New("an image needs nodes that stalemate starts, and a workload without sessions")}
	}
	return nil
}
