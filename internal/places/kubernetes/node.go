package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// node is one of the chosen pods, together with the pods that later replace it.
type node struct {
	*Adopted
	name   string
	server container

	// describing is held while the fleet is told about the node.
	describing sync.Mutex
	// explaining is held while the cause of an end is looked for.
	explaining sync.Mutex

	mu               sync.Mutex
	network, process attachedHelper
	trouble          error // why it lacks a helper
	ends             exitTracker
	paused           *attachedHelper // the helper that has frozen the server
}

// attachedHelper is a helper, and what it was started beside: see ephemeralContainer.
type attachedHelper struct {
	*helper.Client
	beside string
}

func (h attachedHelper) isRunningBeside(beside string) bool {
	return h.Client != nil && h.beside == beside && !h.Ended()
}

func (n *node) currentPod() pod { return n.pods.latestPod(n.name) }

// runningContainerID returns the id of the server's container, or "" if that does not run.
func (n *node) runningContainerID() string {
	if now := n.currentPod(); now.isRunning() && now.statusOf(n.server.Name).State.Running != nil {
		return now.statusOf(n.server.Name).ContainerID
	}
	return ""
}

func (n *node) currentHelpers() (network, process attachedHelper) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.network, n.process
}

// prepareForFaults prepares a member for faults, once the port for its clients is known.
func (n *node) prepareForFaults(ctx context.Context) error {
	now := n.currentPod()
	port := n.fleet.Port(n.name)
	n.server = now.serverContainer(port)
	if n.runningContainerID() == "" {
		return fmt.Errorf("the container %s of %s does not run; kubectl logs %[2]s says why", n.server.Name, n.name)
	}
	n.ends = endsBefore(now, n.server)
	if err := n.attendProcess(ctx); err != nil || n.process.Client == nil || len(now.Spec.Containers) == 1 {
		return err
	}
	// A pause of a sidecar would test nothing.
	if n.isListening(ctx, n.network, false) && !n.isListening(ctx, n.process, true) {
		return fmt.Errorf("the container %s of %s is not the one that listens at port %d; name that one in the pod's annotation %s", n.server.Name, n.name, port, defaultContainer)
	}
	return nil
}

// isListening reports whether a helper sees the port for clients open. With own, one of its processes must have it.
func (n *node) isListening(ctx context.Context, h attachedHelper, own bool) bool {
	view, _ := h.Look(ctx, own)
	return slices.ContainsFunc(view.Listening, func(at netip.AddrPort) bool { return int(at.Port()) == n.fleet.Port(n.name) })
}

// keepHelpersRunning replaces the helpers that the node loses, until ctx is over. It waits longer after each failure,
// since each try may leave a record in the pod.
func (n *node) keepHelpersRunning(ctx context.Context) {
	for pause := pollInterval; ctx.Err() == nil; sleep.For(ctx, pause) {
		err := errors.Join(n.attendNetwork(ctx), n.attendProcess(ctx))
		n.mu.Lock()
		n.trouble = err
		n.mu.Unlock()
		pause = min(max(retryInterval, 2*pause), requestTimeout)
		if err == nil {
			pause = pollInterval
		}
	}
}

// attendNetwork describes the pod to the fleet, and starts its network helper, unless it has one. The
// others learn a new address first, since that takes no time.
func (n *node) attendNetwork(ctx context.Context) error {
	now := n.currentPod()
	old, _ := n.currentHelpers()
	if old.isRunningBeside(now.Metadata.UID) && (!now.isDeleted() || n.isListening(ctx, old, false)) {
		return nil
	}
	if now.isDeleted() { // which waits for the helpers
		n.dismissProcessHelper()
	} else if old.beside == now.Metadata.UID {
		n.addWarning("the connection to " + n.name + " through kubectl was lost for a while; what its clients missed then is no doing of the system")
	}
	if now.gone { // another pod may get its address
		now.Status.PodIPs = nil
	}
	host := describeHost(n.name, now, n.server, n.routes)
	n.tellFleet(host, attachedHelper{})
	if !now.isRunning() || len(now.Status.PodIPs) == 0 {
		return nil
	}
	client, err := n.pods.startHelper(ctx, n.name, n.server, networkSpec(n.server, n.run.Needs))
	if err != nil {
		return err
	}
	// The helper of the last run, or of a lost connection, may still have to notice its end.
	if n.run.Needs.HasFaults() && !pollUntil(ctx, helper.Lease, func() bool { return client.Claim(ctx) == nil }) {
		client.Close()
		return cmp.Or(context.Cause(ctx), fmt.Errorf("another run injects faults into %s; wait until it has ended", n.name))
	}
	n.tellFleet(host, attachedHelper{client, now.Metadata.UID})
	return nil
}

// tellFleet gives the fleet another network helper, or none. An error at this point may come from any helper,
// so it is left to the next change of a link, or the end of a cut, which tell all helpers again.
func (n *node) tellFleet(host fleet.Host, with attachedHelper) {
	n.describing.Lock()
	defer n.describing.Unlock()
	if with.Client == nil {
		_ = n.fleet.Set(host, nil)
	} else {
		_ = n.fleet.Set(host, with.Client)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.network = with
}

// dropEndedHelpers lets the fleet go on without the helpers that attend has yet to replace.
func (a *Adopted) dropEndedHelpers(context.Context) error {
	for _, n := range a.all {
		n.describing.Lock()
		if network, _ := n.currentHelpers(); network.Client != nil && network.Ended() {
			a.fleet.Drop(n.name)
		}
		n.describing.Unlock()
	}
	return nil
}

// attendProcess starts the process helper, if the run needs one and the server has none.
func (n *node) attendProcess(ctx context.Context) error {
	id := n.runningContainerID()
	_, old := n.currentHelpers()
	if !n.run.Needs.needsProcessHelper() || id == "" || old.isRunningBeside(id) {
		return nil
	}
	if old.beside == id && n.endsSoon(ctx, id) { // the helper has ended with it
		return nil
	}
	client, err := n.pods.startHelper(ctx, n.name, n.server, processSpec(n.server))
	if err != nil {
		return err
	}
	_, plain, _ := strings.Cut(id, "://") // after the name of the runtime
	if err := client.Attach(ctx, plain); err != nil {
		client.Close()
		return fmt.Errorf("the helper in %s: %w", n.name, err)
	}
	n.dismissProcessHelper()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.process = attachedHelper{client, id}
	return nil
}

// exitNoticeTimeout is how long Kubernetes may take to show that a container has ended. It usually takes a second.
const exitNoticeTimeout = 10 * time.Second

// endsSoon reports whether a container of the server turns out to have ended.
func (n *node) endsSoon(ctx context.Context, id string) bool {
	return pollUntil(ctx, exitNoticeTimeout, func() bool { return n.runningContainerID() != id })
}

func (n *node) dismissProcessHelper() {
	if _, process := n.currentHelpers(); process.Client != nil {
		process.Close()
	}
}

// checkReady returns nil if the server runs and has its helpers, and otherwise what it lacks.
func (n *node) checkReady() error {
	now := n.currentPod()
	id := n.runningContainerID()
	n.mu.Lock()
	defer n.mu.Unlock()
	switch waiting := now.statusOf(n.server.Name).State.Waiting; {
	case now.isDeleted():
		return errors.New("its pod was not replaced")
	case waiting != nil:
		return fmt.Errorf("it was not started (%s)", waiting.Reason)
	case id == "":
		return fmt.Errorf("it was not started (the pod is %s)", now.Status.Phase)
	case !n.network.isRunningBeside(now.Metadata.UID) || (n.run.Needs.needsProcessHelper() && !n.process.isRunningBeside(id)):
		return cmp.Or(n.trouble, errors.New("its helper has not started"))
	}
	return nil
}
