package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
)

// Pods are pods that were chosen, and the pods that replace them. Each is a node, and keeps its first name. A
// later change of the current context, or of what a selector matches, changes nothing.
type Pods struct {
	kubectl kubectl
	choice  Choice
	names   []string
	// byWord has the names that each word of the choice stood for.
	byWord map[string][]string
	// partial has the controllers that also have pods that were not chosen. Nothing shows which of its pods a
	// new one with another name replaces.
	partial map[owner]bool

	checked *Needs                           // the last that passed Check
	kept    *Needs                           // see KeepHelpers
	record  func([]ephemeralContainer) error // see openJournal

	mu        sync.Mutex
	nodes     map[string]pod
	namespace map[string]pod        // all its pods, by their names
	helpers   []ephemeralContainer  // that may still run
	bases     map[string]helperBase // by the image of the server
	// earlier has the UIDs of the pods that replace no node: they were there at first, or have been nodes.
	earlier map[string]bool
}

// kubeconfig is the part of that file that a context uses.
type kubeconfig struct {
	Contexts []struct {
		Name    string
		Context struct{ Namespace string }
	}
	Clusters []struct{ Cluster struct{ Server string } }
}

// Find returns the pods of a choice, which have to run. It only reads.
func Find(ctx context.Context, c Choice) (*Pods, error) {
	if err := c.Check(); err != nil {
		return nil, err
	}
	p, err := connectToCluster(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, word := range c.podArguments() {
		found, err := p.kubectl.podsOf(ctx, word)
		if err == nil && len(found) == 0 {
			err = errors.New("found no pod; check --namespace and --context")
		}
		for _, one := range found {
			err = cmp.Or(err, one.checkUsable())
			p.nodes[one.Metadata.Name] = one
			p.byWord[word] = append(p.byWord[word], one.Metadata.Name)
			p.kubectl.namespace = one.Metadata.Namespace // inside a pod, only kubectl knows the default
		}
		if err != nil {
			return nil, fmt.Errorf("--pods %s (%s): %w", word, p.Where(), err)
		}
	}
	p.names = slices.Sorted(maps.Keys(p.nodes))
	if _, err := p.refreshPods(ctx); err != nil {
		return nil, err
	}
	p.noteOthers()
	return p, nil
}

func newPods(c Choice) *Pods {
	return &Pods{
		kubectl: kubectl{context: c.Context, namespace: c.Namespace}, choice: c, byWord: map[string][]string{},
		nodes: map[string]pod{}, earlier: map[string]bool{}, bases: map[string]helperBase{}, partial: map[owner]bool{},
	}
}

// noteOthers fills in earlier and partial.
func (p *Pods) noteOthers() {
	for _, other := range p.namespace {
		p.earlier[other.Metadata.UID] = true
		if !slices.Contains(p.names, other.Metadata.Name) && !other.isDeleted() {
			p.partial[other.controller()] = true
		}
	}
}

// connectToCluster fixes the context and the namespace.
func connectToCluster(ctx context.Context, c Choice) (*Pods, error) {
	p := newPods(c)
	config, err := runForJSON[kubeconfig](ctx, p.kubectl, nil, "config", "view", "--minify", "--output=json")
	if err != nil && c.Context == "" && os.Getenv("KUBERNETES_SERVICE_HOST") != "" { // a pod needs no kubeconfig
		return p, nil
	}
	if err != nil {
		return nil, fmt.Errorf("no cluster of Kubernetes: %w", err)
	}
	if len(config.Contexts) == 0 || len(config.Clusters) == 0 {
		return nil, errors.New("the context of the kubeconfig names no cluster")
	}
	p.kubectl.context = config.Contexts[0].Name
	p.kubectl.namespace = cmp.Or(c.Namespace, config.Contexts[0].Context.Namespace, "default")
	p.choice.Server = config.Clusters[0].Cluster.Server
	if c.Server != "" && c.Server != p.choice.Server {
		return nil, fmt.Errorf("the context %s leads to %s, and no longer to %s; set KUBECONFIG as it was", c.Context, p.choice.Server, c.Server)
	}
	if server, err := url.Parse(p.choice.Server); err == nil {
		p.kubectl.findPrefix(ctx, strings.TrimSuffix(server.Path, "/"))
	}
	return p, nil
}

// checkUsable returns why a pod cannot be a node, or nil.
func (p pod) checkUsable() error {
	switch {
	case p.isDeleted():
		return fmt.Errorf("the pod %s is being deleted; wait until it is replaced", p.Metadata.Name)
	case !p.isRunning():
		return fmt.Errorf("the pod %s is %s: expected it to run; kubectl describe pod %[1]s says why it does not", p.Metadata.Name, p.Status.Phase)
	case p.Spec.HostNetwork:
		return fmt.Errorf("the pod %s has the network of its machine (hostNetwork), which stalemate does not touch; test it without faults, with --on connect", p.Metadata.Name)
	}
	return nil
}

// Names lists the nodes in alphabetical order.
func (p *Pods) Names() []string { return slices.Clone(p.names) }

// NamesOf is like Names for some words of the choice.
func (p *Pods) NamesOf(words []string) (names []string) {
	for _, word := range (Choice{Pods: words}).podArguments() {
		names = append(names, p.byWord[word]...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Where names the context and the namespace.
func (p *Pods) Where() string {
	return fmt.Sprintf("context %s, namespace %s", cmp.Or(p.kubectl.context, "of this pod"), cmp.Or(p.kubectl.namespace, "of this pod"))
}

// Pinned returns a choice with which another program finds the same pods.
func (p *Pods) Pinned() Choice {
	c := p.choice
	c.Context, c.Namespace = p.kubectl.context, p.kubectl.namespace
	if !slices.ContainsFunc(p.names, func(name string) bool { return p.latestPod(name).controller().renamesReplacement() }) {
		c.Pods = p.Names()
	}
	return c
}
