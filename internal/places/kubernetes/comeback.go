package kubernetes

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	// The kubelet restarts a container at once the first time. Then it waits for firstBackoff, and twice as
	// long each time, up to maxBackoff.
	firstBackoff = 10 * time.Second
	maxBackoff   = 5 * time.Minute
	// startTimeout is how long a pod or a helper may take to be scheduled, to get its image and to start.
	startTimeout = 2 * time.Minute
)

// scratch are directories that often have a volume although the data has none.
var scratch = []string{"/tmp", "/dev/shm", "/run", "/var/run", "/var/log", "/logs"}

// describeComeback describes how a pod would come back. A container that is restarted keeps only its volumes.
// We assume that any writable volume holds the server's data, unless it is mounted at a scratch directory.
func (p pod) describeComeback(server container) systems.Comeback {
	back := systems.Comeback{KillWipes: true, DeleteWipes: true}
	backoff := firstBackoff
	for range p.statusOf(server.Name).RestartCount {
		backoff = min(2*backoff, maxBackoff)
	}
	back.Delay = backoff + startTimeout
	for _, m := range slices.Concat(server.VolumeMounts, server.VolumeDevices) {
		v := xslices.Find(p.Spec.Volumes, func(v volume) bool { return v.Name == m.Name })
		if m.ReadOnly || slices.Contains(scratch, path.Clean(m.MountPath)) || len(slices.Concat(v.ConfigMap, v.Secret, v.Projected, v.DownwardAPI, v.Image)) > 0 {
			continue
		}
		back.KillWipes = false
		if v.EmptyDir == nil && v.Ephemeral == nil {
			back.DeleteWipes = false
		}
	}
	return back
}

// Risks has a sentence for each harm that a run may do.
func (p *Pods) Risks(n Needs) (all []string) {
	var wiped, hooked, tight, operated []string
	for _, name := range p.names {
		one := p.latestPod(name)
		server := one.serverContainer(n.Port)
		back := one.describeComeback(server)
		probed := server.LivenessProbe != nil && n.HasFaults() // any fault may then restart it
		wipes := ((n.Kills || probed) && back.KillWipes) || (n.Deletes && back.DeleteWipes)
		isInstance := n.Instances != nil && slices.Contains(n.Instances.Names, name)
		if wipes && !isInstance {
			wiped = append(wiped, name)
		}
		if (n.Deletes || probed) && server.Lifecycle.PreStop != nil {
			hooked = append(hooked, name)
		}
		if server.hasTightLimits() {
			tight = append(tight, name)
		}
		if n.HasFaults() && one.controller().Kind == strimziPodSet {
			operated = append(operated, name)
		}
	}
	if wiped != nil {
		all = append(all, "the data of "+strings.Join(wiped, ", ")+" is in no persistent volume, so a restart may erase it, and the cluster may not recover")
	}
	if hooked != nil {
		all = append(all, "a restart of "+strings.Join(hooked, ", ")+" may run a preStop hook; check that it does not remove the member from its cluster")
	}
	if tight != nil {
		all = append(all, "the limits of "+strings.Join(tight, ", ")+" are tight: stalemate's helpers take "+helperShare(n)+
			" and some CPU of each pod, which may slow a server or get it killed; "+roomyLimits+" leave room")
	}
	if operated != nil {
		all = append(all, "Strimzi may replace "+strings.Join(operated, ", ")+" during a fault; to prevent that, annotate their Kafka with strimzi.io/pause-reconciliation=true")
	}
	return all
}

// checkComeback returns an error if a pod would not come back after a fault.
func (p *Pods) checkComeback(n Needs) error {
	for _, name := range p.names {
		switch one := p.latestPod(name); {
		case n.Kills && one.Spec.RestartPolicy == "Never":
			return fmt.Errorf("the pod %s has restartPolicy Never, so it would not come back after a kill; use faults that pause or partition", name)
		case n.Deletes && !one.controller().Controller:
			return fmt.Errorf("the pod %s belongs to no StatefulSet or other controller, so nothing would replace it; use faults that kill, pause or partition", name)
		case n.Deletes && one.controller().renamesReplacement() && p.partial[one.controller()]:
			return fmt.Errorf("the pod that replaces %s could not be told from the others of its %s; choose all of them", name, one.controller().Kind)
		}
	}
	return nil
}
