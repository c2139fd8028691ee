package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Choice says which pods are meant.
type Choice struct {
	// Pods has words as kubectl takes them: statefulset/zk, a selector such as app=zk,tier=db, or names of
	// pods. Several of the first and the last kind may be separated by commas.
	Pods []string `json:"pods"`
	// Namespace and Context are those of the kubeconfig if they are empty.
	Namespace string `json:"namespace"`
	Context   string `json:"context"`
	// Server, if set, is the address of the API server that the context must have.
	Server string `json:"server,omitempty"`
	// HelperImage needs sh or bash. By default it is the pod's own image if that has one, and DefaultImage if not.
	HelperImage string `json:"helper_image,omitempty"`
}

// Pods are pods that were chosen, and those that replace them. Each is a node, and keeps its first name. A
// later change of the current context, or of what a selector matches, changes nothing.
type Pods struct {
	kubectl kubectl
	choice  Choice
	names   []string
	checked *Needs                  // the last that passed Check
	kept    *Needs                  // see KeepHelpers
	record  func([]ephemeral) error // see openJournal

	mu        sync.Mutex
	nodes     map[string]pod
	namespace map[string]pod  // all its pods, by their names
	helpers   []ephemeral     // that may still run
	bases     map[string]base // by the image of the server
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
	p, err := connect(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, word := range c.words() {
		found, err := p.kubectl.podsOf(ctx, word)
		if err == nil && len(found) == 0 {
			err = errors.New("found no pod; check --namespace and --context")
		}
		for _, one := range found {
			err = cmp.Or(err, one.usable())
			p.nodes[one.Metadata.Name] = one
			p.kubectl.namespace = one.Metadata.Namespace // inside a pod, only kubectl knows the default
		}
		if err != nil {
			return nil, fmt.Errorf("--pods %s (%s): %w", word, p.Where(), err)
		}
	}
	p.names = slices.Sorted(maps.Keys(p.nodes))
	if _, err := p.refresh(ctx); err != nil {
		return nil, err
	}
	for _, other := range p.namespace {
		p.earlier[other.Metadata.UID] = true
	}
	return p, nil
}

// connect fixes the context and the namespace.
func connect(ctx context.Context, c Choice) (*Pods, error) {
	p := &Pods{
		kubectl: kubectl{context: c.Context, namespace: c.Namespace}, choice: c,
		nodes: map[string]pod{}, earlier: map[string]bool{}, bases: map[string]base{},
	}
	config, err := ask[kubeconfig](ctx, p.kubectl, nil, "config", "view", "--minify", "--output=json")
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
		p.kubectl.prefix = strings.TrimSuffix(server.Path, "/")
	}
	return p, nil
}

// isSelector reports whether a word has an operator of selectors, which no name can have.
func isSelector(word string) bool { return strings.ContainsAny(word, "=!(") }

// words splits Pods into selectors, workloads and names.
func (c Choice) words() (all []string) {
	for _, text := range c.Pods {
		if isSelector(text) {
			all = append(all, text)
			continue
		}
		for word := range strings.SplitSeq(text, ",") {
			all = append(all, strings.TrimSpace(word))
		}
	}
	return all
}

// namedObject matches a name, with or without a kind.
var namedObject = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9.]*/)?[a-z0-9][a-z0-9.-]*$`)

// Check returns what is wrong with a choice, without asking Kubernetes.
func (c Choice) Check() error {
	if len(c.Pods) == 0 {
		return errors.New("expected a name, found nothing")
	}
	for _, word := range c.words() {
		if !isSelector(word) && !namedObject.MatchString(word) {
			return fmt.Errorf("expected statefulset/NAME, a selector such as app=zk, or names of pods; found %q", word)
		}
	}
	return nil
}

// workload is anything that has pods, or a pod.
type workload struct {
	Kind     string
	Metadata metadata
	Spec     struct {
		Selector json.RawMessage
		Replicas int
	}
}

func (k kubectl) podsOf(ctx context.Context, word string) ([]pod, error) {
	if isSelector(word) {
		return k.listPods(ctx, "--selector="+word)
	}
	if !strings.Contains(word, "/") {
		word = "pod/" + word
	}
	w, err := ask[workload](ctx, k, nil, "get", word, "--output=json")
	if err != nil {
		return nil, err
	}
	if w.Kind == "Pod" {
		return k.listPods(ctx, "--field-selector=metadata.name="+w.Metadata.Name)
	}
	selector := selectorOf(w.Spec.Selector)
	if selector == "" {
		return nil, fmt.Errorf("this %s selects no pods; expected a StatefulSet or a Deployment", w.Kind)
	}
	all, err := k.listPods(ctx, "--selector="+selector)
	if w.Kind == statefulSet { // other pods may have the same labels
		all = slices.DeleteFunc(all, func(p pod) bool { return p.controller().UID != w.Metadata.UID })
	}
	if err == nil && len(all) < w.Spec.Replicas {
		err = fmt.Errorf("it has only %d of %d pods; kubectl rollout status %s waits for them", len(all), w.Spec.Replicas, word)
	}
	return all, err
}

// listPods leaves out the pods of jobs that have finished.
func (k kubectl) listPods(ctx context.Context, filter string) ([]pod, error) {
	all, err := ask[list[pod]](ctx, k, nil, "get", "pods", filter, "--output=json")
	return slices.DeleteFunc(all.Items, func(p pod) bool { return p.Status.Phase == "Succeeded" }), err
}

// selectorOf returns the selector of a workload or of a Service as kubectl takes it, or "".
func selectorOf(text json.RawMessage) string {
	var s struct {
		MatchLabels      map[string]string
		MatchExpressions []struct {
			Key, Operator string
			Values        []string
		}
	}
	var labels map[string]string
	if json.Unmarshal(text, &labels) != nil {
		if json.Unmarshal(text, &s) != nil {
			return ""
		}
		labels = s.MatchLabels
	}
	var terms []string
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		terms = append(terms, key+"="+labels[key])
	}
	for _, e := range s.MatchExpressions {
		switch e.Operator {
		case "Exists":
			terms = append(terms, e.Key)
		case "DoesNotExist":
			terms = append(terms, "!"+e.Key)
		default:
			terms = append(terms, fmt.Sprintf("%s %s (%s)", e.Key, strings.ToLower(e.Operator), strings.Join(e.Values, ",")))
		}
	}
	return strings.Join(terms, ",")
}

// usable returns why a pod cannot be a node, or nil.
func (p pod) usable() error {
	switch {
	case p.isDeleted():
		return fmt.Errorf("the pod %s is being deleted; wait until it is replaced", p.Metadata.Name)
	case !p.runs():
		return fmt.Errorf("the pod %s is %s: expected it to run; kubectl describe pod %[1]s says why it does not", p.Metadata.Name, p.Status.Phase)
	case p.Spec.HostNetwork:
		return fmt.Errorf("the pod %s has the network of its machine (hostNetwork), which stalemate does not touch; test it without faults, with --on connect", p.Metadata.Name)
	}
	return nil
}

// Names lists the nodes in alphabetical order.
func (p *Pods) Names() []string { return slices.Clone(p.names) }

// Where names the context and the namespace.
func (p *Pods) Where() string {
	return fmt.Sprintf("context %s, namespace %s", cmp.Or(p.kubectl.context, "of this pod"), cmp.Or(p.kubectl.namespace, "of this pod"))
}

// Choice returns a choice with which another program finds the same pods.
func (p *Pods) Choice() Choice {
	c := p.choice
	c.Context, c.Namespace = p.kubectl.context, p.kubectl.namespace
	c.Pods = nil
	for _, name := range p.names {
		c.Pods = append(c.Pods, p.latest(name).Metadata.Name)
	}
	return c
}
