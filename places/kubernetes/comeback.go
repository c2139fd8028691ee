package kubernetes

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

const (
	// The kubelet restarts a container at once the first time. Then it waits for firstBackoff, and twice as
	// long each time, up to longestBackoff.
	firstBackoff   = 10 * time.Second
	longestBackoff = 5 * time.Minute
	// startTime is how long a pod or a helper may take to be scheduled, to get its image and to start.
	startTime = 2 * time.Minute
)

// comeback describes how a pod would come back. A container that is restarted keeps only its volumes.
func (p pod) comeback(server container) systems.Comeback {
	back := systems.Comeback{KillWipes: true, DeleteWipes: true}
	backoff := firstBackoff
	for range p.statusOf(server.Name).RestartCount {
		backoff = min(2*backoff, longestBackoff)
	}
	back.Delay = backoff + startTime
	for _, m := range slices.Concat(server.VolumeMounts, server.VolumeDevices) {
		v := first(p.Spec.Volumes, func(v volume) bool { return v.Name == m.Name })
		if m.ReadOnly || len(slices.Concat(v.ConfigMap, v.Secret, v.Projected, v.DownwardAPI, v.Image)) > 0 {
			continue
		}
		back.KillWipes = false
		if v.EmptyDir == nil && v.Ephemeral == nil {
			back.DeleteWipes = false
		}
	}
	return back
}

// Loss says in a sentence which pods lose their data by the faults of a run, or returns "".
func (p *Pods) Loss(n Needs) string {
	var names []string
	for _, name := range p.names {
		one := p.latest(name)
		if back := one.comeback(one.server(n.Port)); (n.Kills && back.KillWipes) || (n.Deletes && back.DeleteWipes) {
			names = append(names, name)
		}
	}
	if names == nil {
		return ""
	}
	return fmt.Sprintf("the data of %s is in no persistent volume, so a fault that ends a pod may erase it, and the cluster may not recover", strings.Join(names, ", "))
}

// checkComeback returns an error if a pod would not come back after a fault.
func (p *Pods) checkComeback(n Needs) error {
	for _, name := range p.names {
		switch one := p.latest(name); {
		case n.Kills && one.Spec.RestartPolicy == "Never":
			return fmt.Errorf("the pod %s has restartPolicy Never, so it would not come back after a kill; use faults that pause or partition", name)
		case n.Deletes && !one.controller().Controller:
			return fmt.Errorf("the pod %s belongs to no StatefulSet or other controller, so nothing would replace it; use faults that kill, pause or partition", name)
		}
	}
	return nil
}
