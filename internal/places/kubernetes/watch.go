package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// latestPod returns the pod of a node as it was seen last.
func (p *Pods) latestPod(node string) pod {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.nodes[node]
}

func (p *Pods) allPods() []pod {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Values(p.namespace))
}

// refreshPods lists the pods again, and returns the version of that list.
func (p *Pods) refreshPods(ctx context.Context) (version string, err error) {
	all, err := getResource[list[pod]](ctx, p.kubectl, "pods")
	if err != nil {
		return "", err
	}
	p.updatePods(func() {
		p.namespace = map[string]pod{}
		for _, one := range all.Items {
			p.namespace[one.Metadata.Name] = one
		}
	})
	return all.Metadata.ResourceVersion, nil
}

// updatePods changes the pods of the namespace, and finds the current pod of each node among them.
func (p *Pods) updatePods(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	for _, node := range p.names {
		now := p.currentOrReplacement(p.nodes[node])
		p.nodes[node] = now
		p.earlier[now.Metadata.UID] = true
	}
}

// currentOrReplacement returns a pod as it is now, or the one that has replaced it. A StatefulSet gives that the
// same name, and a Deployment another.
func (p *Pods) currentOrReplacement(old pod) pod {
	if now, exists := p.namespace[old.Metadata.Name]; exists && (now.Metadata.UID == old.Metadata.UID || now.controller() == old.controller()) {
		return now
	}
	if by := old.controller(); by.renamesReplacement() && !p.partial[by] {
		for _, other := range p.namespace {
			if other.controller() == by && !p.earlier[other.Metadata.UID] && !other.isDeleted() {
				return other
			}
		}
	}
	old.gone = true
	return old
}

// watchRenewInterval is after how long a watch begins anew, since its connection may have been lost in silence.
const watchRenewInterval = time.Minute

// watchPods keeps the pods up to date until stop is called.
func (p *Pods) watchPods(ctx context.Context) (stop func(), err error) {
	version, err := p.refreshPods(ctx)
	if err != nil {
		return nil, err
	}
	return background.Start(context.WithoutCancel(ctx), func(ctx context.Context) {
		for ctx.Err() == nil {
			if version == "" || p.watchFrom(ctx, version) != nil {
				sleep.For(ctx, retryInterval)
			}
			version, _ = p.refreshPods(ctx) // whoever waits for a change has a time limit
		}
	}), nil
}

func (p *Pods) watchFrom(ctx context.Context, version string) error {
	ctx, cancel := context.WithTimeout(ctx, watchRenewInterval+requestTimeout)
	defer cancel()
	path := fmt.Sprintf("pods?watch=true&resourceVersion=%s&timeoutSeconds=%.0f", version, watchRenewInterval.Seconds())
	return p.kubectl.streamOutput(ctx, nil, p.readChanges, "get", "--raw", p.kubectl.resourceURL(path))
}

func (p *Pods) readChanges(r io.Reader) error {
	for changes := json.NewDecoder(r); changes.More(); {
		var change struct {
			Type   string
			Object pod
		}
		if err := changes.Decode(&change); err != nil { // also for the type ERROR, whose object is no pod
			return err
		}
		p.updatePods(func() {
			switch name := change.Object.Metadata.Name; change.Type {
			case "ADDED", "MODIFIED":
				p.namespace[name] = change.Object
			case "DELETED":
				delete(p.namespace, name)
			}
		})
	}
	return nil
}

const (
	// pollInterval is the pause between two looks at what the watch has seen, and retryInterval that after a failed call.
	pollInterval  = 50 * time.Millisecond
	retryInterval = time.Second
)

// pollUntil reports whether done became true within a time, and before ctx was over.
func pollUntil(ctx context.Context, within time.Duration, done func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for !done() {
		if ctx.Err() != nil {
			return false
		}
		sleep.For(ctx, pollInterval)
	}
	return true
}
