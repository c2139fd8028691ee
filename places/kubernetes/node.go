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

	"github.com/stalemate-io/stalemate/internal/sleep"
	"github.com/stalemate-io/stalemate/places/internal/fleet"
	"github.com/stalemate-io/stalemate/places/internal/helper"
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
	network, process attendant
	trouble          error // why it lacks a helper
	ends             ends
	paused           *attendant // the helper that has frozen the server
}

// attendant is a helper, and what it was started beside: see ephemeral.
type attendant struct {
	*helper.Client
	beside string
}

func (h attendant) works(beside string) bool {
	return h.Client != nil && h.beside == beside && !h.Ended()
}

func (n *node) pod() pod { return n.pods.latest(n.name) }

// running returns the id of the server's container, or "" if that does not run.
func (n *node) running() string {
	if now := n.pod(); now.runs() && now.statusOf(n.server.Name).State.Running != nil {
		return now.statusOf(n.server.Name).ContainerID
	}
	return ""
}

func (n *node) helpers() (network, process attendant) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.network, n.process
}

// begin prepares a member for faults, once the port for its clients is known.
func (n *node) begin(ctx context.Context) error {
	now := n.pod()
	port := n.fleet.Port(n.name)
	n.server = now.server(port)
	if n.running() == "" {
		return fmt.Errorf("the container %s of %s does not run; kubectl logs %[2]s says why", n.server.Name, n.name)
	}
	n.ends = endsBefore(now, n.server)
	if err := n.attendProcess(ctx); err != nil || n.process.Client == nil || len(now.Spec.Containers) == 1 {
		return err
	}
	// A pause of a sidecar would test nothing.
	if n.listens(ctx, n.network, false) && !n.listens(ctx, n.process, true) {
		return fmt.Errorf("the container %s of %s is not the one that listens at port %d; name that one in the pod's annotation %s", n.server.Name, n.name, port, defaultContainer)
	}
	return nil
}

// listens reports whether a helper sees the port for clients open. With own, one of its processes must have it.
func (n *node) listens(ctx context.Context, h attendant, own bool) bool {
	view, _ := h.Look(ctx, own)
	return slices.ContainsFunc(view.Listening, func(at netip.AddrPort) bool { return int(at.Port()) == n.fleet.Port(n.name) })
}

// attend replaces the helpers that the node loses, until ctx is over. It waits longer after each failure,
// since each try may leave a record in the pod.
func (n *node) attend(ctx context.Context) {
	for pause := lookEvery; ctx.Err() == nil; sleep.For(ctx, pause) {
		err := errors.Join(n.attendNetwork(ctx), n.attendProcess(ctx))
		n.mu.Lock()
		n.trouble = err
		n.mu.Unlock()
		pause = min(max(retryAfter, 2*pause), askTime)
		if err == nil {
			pause = lookEvery
		}
	}
}

// attendNetwork describes the pod to the fleet, and starts its network helper, unless it has one. The
// others learn a new address first, since that takes no time.
func (n *node) attendNetwork(ctx context.Context) error {
	now := n.pod()
	old, _ := n.helpers()
	if old.works(now.Metadata.UID) && (!now.isDeleted() || n.listens(ctx, old, false)) {
		return nil
	}
	if now.isDeleted() { // which waits for the helpers
		n.dismissProcessHelper()
	} else if old.beside == now.Metadata.UID {
		n.warn("the connection to " + n.name + " through kubectl was lost for a while; what its clients missed then is no doing of the system")
	}
	if now.gone { // another pod may get its address
		now.Status.PodIPs = nil
	}
	host := describe(n.name, now, n.server, n.routes)
	n.tellFleet(host, attendant{})
	if !now.runs() || len(now.Status.PodIPs) == 0 {
		return nil
	}
	client, err := n.pods.startHelper(ctx, n.name, n.server, networkSpec(n.server, n.run.Needs))
	if err != nil {
		return err
	}
	// The helper of the last run, or of a lost connection, may still have to notice its end.
	if n.run.Needs.HasFaults() && !await(ctx, helper.Lease, func() bool { return client.Claim(ctx) == nil }) {
		client.Close()
		return cmp.Or(context.Cause(ctx), fmt.Errorf("another run injects faults into %s; wait until it has ended", n.name))
	}
	n.tellFleet(host, attendant{client, now.Metadata.UID})
	return nil
}

// tellFleet gives the fleet another network helper, or none. An error at this point may come from any helper,
// so it is left to the next change of a link, or the end of a cut, which tell all helpers again.
func (n *node) tellFleet(host fleet.Host, with attendant) {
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
		if network, _ := n.helpers(); network.Client != nil && network.Ended() {
			a.fleet.Drop(n.name)
		}
		n.describing.Unlock()
	}
	return nil
}

// attendProcess starts the process helper, if the run needs one and the server has none.
func (n *node) attendProcess(ctx context.Context) error {
	id := n.running()
	_, old := n.helpers()
	if !n.run.Needs.processes() || id == "" || old.works(id) {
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
	n.process = attendant{client, id}
	return nil
}

// noticeTime is how long Kubernetes may take to show that a container has ended. It usually takes a second.
const noticeTime = 10 * time.Second

// endsSoon reports whether a container of the server turns out to have ended.
func (n *node) endsSoon(ctx context.Context, id string) bool {
	return await(ctx, noticeTime, func() bool { return n.running() != id })
}

func (n *node) dismissProcessHelper() {
	if _, process := n.helpers(); process.Client != nil {
		process.Close()
	}
}

// unready returns nil if the server runs and has its helpers, and otherwise what it lacks.
func (n *node) unready() error {
	now := n.pod()
	id := n.running()
	n.mu.Lock()
	defer n.mu.Unlock()
	switch waiting := now.statusOf(n.server.Name).State.Waiting; {
	case now.isDeleted():
		return errors.New("its pod was not replaced")
	case waiting != nil:
		return fmt.Errorf("it was not started (%s)", waiting.Reason)
	case id == "":
		return fmt.Errorf("it was not started (the pod is %s)", now.Status.Phase)
	case !n.network.works(now.Metadata.UID) || (n.run.Needs.processes() && !n.process.works(id)):
		return cmp.Or(n.trouble, errors.New("its helper has not started"))
	}
	return nil
}
