package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

// CatchUp returns once Died knows the crashes until now. The kubelet looks at its containers once a second.
func (a *Adopted) CatchUp(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	sleep.For(ctx, 3*time.Second/2)
	if _, err := a.pods.refreshPods(ctx); err != nil {
		return fmt.Errorf("it is not known whether a server has crashed: %w", err)
	}
	for _, n := range a.all {
		n.explainEnds(ctx)
	}
	return nil
}

func (n *node) describeCrash(ctx context.Context, t *termination) error {
	var out []byte
	for asked := ""; ; { // until no restart came between the question and its answer
		now := n.currentPod()
		id := now.statusOf(n.server.Name).ContainerID
		if id == asked {
			break
		}
		asked = id
		out, _ = n.pods.kubectl.runForOutput(ctx, nil, "logs", now.Metadata.Name, "--container="+n.server.Name, "--tail=1000", fmt.Sprint("--previous=", id != t.ContainerID))
	}
	exit := t.String()
	if t.Reason == outOfMemory {
		exit += fmt.Sprintf("; stalemate's helpers took %s of the pod's memory, and may be the cause", helperShare(n.run.Needs))
	}
	return &local.DiedError{
		Node: n.name, Exit: errors.New(exit), Log: n.Log(n.name),
		Line: crash.Line(string(out), t.ExitCode), Tail: crash.Tail(string(out), crash.TailLines),
	}
}

// Died reports the servers that have crashed, also if Kubernetes has started them again.
func (a *Adopted) Died() (err error) {
	for _, name := range a.cluster.Members() {
		err = errors.Join(err, a.all[name].deathError())
	}
	return err
}

func (n *node) deathError() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.ends.died
}
