package kubernetes

import (
	"cmp"
	"context"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// exitTracker is what a node knows about the exits of its server. Only a crash is held against the system.
type exitTracker struct {
	// explained has the ids of the containers and the UIDs of the pods whose end needs no more attention.
	explained map[string]bool
	last      pod // as it was at the last look
	// refusalsLeft is how often it may still exit with 1. It is 0 unless the server has yet to serve after a restart.
	refusalsLeft int
	died         error // its first crash
}

// maxStartRefusals is how often a server may refuse to start. A broker of Kafka does while its old session with
// ZooKeeper lasts, and the kubelet starts it after 0, 10 and 30 seconds.
const maxStartRefusals = 2

// endsBefore returns the state of a node at the beginning of a run, for which earlier ends do not count.
// So a hunt does not report a pod that crashes between two trials.
func endsBefore(now pod, server container) exitTracker {
	e := exitTracker{explained: map[string]bool{}, last: now}
	e.unexpectedEnds(now, server)
	return e
}

// unexpectedEnds returns what has ended since the last look, and was not expected.
func (e *exitTracker) unexpectedEnds(now pod, server container) (deleted bool, ended []*termination) {
	if old := e.last.Metadata.UID; (now.isDeleted() || now.Metadata.UID != old) && !e.explained[old] {
		e.explained[old] = true
		deleted = true
	}
	e.last = now
	s := now.statusOf(server.Name)
	for _, t := range []*termination{s.LastState.Terminated, s.State.Terminated} {
		if t != nil && t.ContainerID != "" && !e.explained[t.ContainerID] {
			e.explained[t.ContainerID] = true
			ended = append(ended, t)
		}
	}
	return deleted, ended
}

// followEnds finds the cause of each end of the server, until ctx is over.
func (n *node) followEnds(ctx context.Context) {
	for ; ctx.Err() == nil; sleep.For(ctx, pollInterval) {
		n.explainEnds(ctx)
	}
}

func (n *node) explainEnds(ctx context.Context) {
	n.explaining.Lock()
	defer n.explaining.Unlock()
	now := n.currentPod()
	n.mu.Lock()
	deleted, ended := n.ends.unexpectedEnds(now, n.server)
	mayRefuse := n.ends.refusalsLeft > 0
	n.mu.Unlock()
	back := now.describeComeback(n.server)
	if deleted {
		n.reportOutsideFault("outside-deletion", "the pod of "+n.name+" was deleted or evicted by somebody else", histories.Restarts, back.DeleteWipes)
	}
	for _, t := range ended {
		seen := exitCircumstances{server: n.server, created: now.Metadata.CreationTimestamp, deleted: now.isDeleted(), mayRefuse: mayRefuse, disturbed: n.wasDisturbed()}
		if n.server.isProbed() && !seen.deleted {
			seen.killings = n.fetchKillEvents(ctx, now)
		}
		switch seen.causeOf(t) {
		case badShutdown:
			n.addWarning(fmt.Sprintf("%s did not shut down cleanly when its pod was deleted (%s); see its log", n.name, t))
		case machineRestart:
			n.reportOutsideFault("machine-restart", n.name+" ended with its machine or its container runtime", histories.Restarts|histories.Kills, back.KillWipes)
		case failedProbe:
			n.reportOutsideFault("liveness-restart", n.name+" was restarted by Kubernetes, since its liveness probe failed", histories.Restarts|histories.Kills, back.KillWipes)
			n.expectEnd(t.ContainerID)
		case refusal:
			n.addWarning(n.name + " refused to start after a fault, and was started once more; see its log")
			n.mu.Lock()
			n.ends.refusalsLeft--
			n.mu.Unlock()
		case staleName:
			n.addWarning(n.name + " ended in its new pod, probably since DNS did not have its address yet, and was started once more; to avoid that, give the servers the full names of their pods")
		case crashed:
			if n.isInstance() {
				continue
			}
			died := n.describeCrash(ctx, t)
			n.mu.Lock()
			n.ends.died = cmp.Or(n.ends.died, died)
			n.mu.Unlock()
		}
	}
}

// followRestarts notices when a server serves again, after which it has no reason to exit.
func (n *node) followRestarts(ctx context.Context) {
	for ; ctx.Err() == nil; sleep.For(ctx, 4*pollInterval) {
		id := n.runningContainerID()
		restarting := func() bool {
			return n.ends.refusalsLeft > 0 && id != "" && !n.ends.explained[id] && !n.ends.explained[n.currentPod().Metadata.UID]
		}
		n.mu.Lock()
		waits := restarting()
		n.mu.Unlock()
		if !waits {
			continue
		}
		brief, cancel := context.WithTimeout(ctx, exitNoticeTimeout)
		err := n.adoption.Serves(brief, n.ClientAddr(n.name))
		cancel()
		n.mu.Lock()
		if err == nil && restarting() {
			n.ends.refusalsLeft = 0
		}
		n.mu.Unlock()
	}
}

// fetchKillEvents lists the events with which the kubelet has announced that it ends a container of a pod.
func (n *node) fetchKillEvents(ctx context.Context, of pod) []event {
	var all list[event]
	pollUntil(ctx, exitNoticeTimeout, func() bool {
		var err error
		all, err = getResource[list[event]](ctx, n.pods.kubectl, "events?fieldSelector=reason=Killing,involvedObject.uid="+of.Metadata.UID)
		return err == nil
	})
	return all.Items
}
