package experiment

import (
	"context"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/experiment/place/guest"
	"github.com/stalemate-io/stalemate/internal/experiment/place/pods"
	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/nemesis"
)

// fileInPods returns the system if an experiment file describes it and its nodes are pods, and
// otherwise nil.
func (x *Experiment) fileInPods() *own.System {
	if file := x.systemFromFile(); file != nil && file.Pods() != nil {
		return file
	}
	return nil
}

func (x *Experiment) podSettings() []systems.Setting {
	if !x.canAdopt() && x.fileInPods() == nil {
		return nil
	}
	all := []systems.Setting{
		{Name: podsSetting, Usual: true, To: systems.Lines{Text: &x.Pods, Given: &x.given.pods},
			Usage: "test the cluster in `pods` of Kubernetes: statefulset/NAME, a selector such as app=zk, or names; may be repeated"},
		{Name: "namespace", To: &x.Namespace, Given: &x.given.namespace, Beside: podsSetting, Usage: "`name` of the pods' namespace (default: the context's namespace)"},
		{Name: "context", To: &x.Context, Given: &x.given.context, Beside: podsSetting, Usage: "`name` of a context in the kubeconfig (default: the current one)"},
		{Name: "helper-image", To: &x.HelperImage, Given: &x.given.helperImage, Beside: podsSetting,
			Usage: "`image` with a shell, for the helpers in the pods (default: the pod's own if it has one, else " + kubernetes.DefaultImage + ")"},
	}
	for i := range all {
		all[i].Group = systems.GroupCluster
		all[i].Places = []systems.Place{systems.Connected}
	}
	return all
}

func (x *Experiment) podChoice() kubernetes.Choice {
	return kubernetes.Choice{Pods: linesOf(x.Pods), Namespace: x.Namespace, Context: x.Context, HelperImage: x.HelperImage}
}

// FindPods returns the pods that Pods names, or nil if it names none. It changes nothing in them, and the
// experiment uses exactly these from then on. A program should show them to its user before Run.
func (x *Experiment) FindPods(ctx context.Context) (*kubernetes.Pods, error) {
	if x.Pods == "" || x.pods != nil {
		return x.pods, nil
	}
	if _, err := x.podsPlace(); err != nil {
		return nil, &RefusedError{err}
	}
	found, err := kubernetes.Find(ctx, x.podChoice())
	if err == nil {
		x.UsePods(found)
	}
	return found, err
}

// UsePods makes the experiment use the pods that FindPods has returned for another.
func (x *Experiment) UsePods(found *kubernetes.Pods) {
	x.pods = found
	pinned := found.Pinned()
	x.Context = pinned.Context
	x.Namespace = pinned.Namespace
	if s := x.fileInPods(); s != nil {
		s.UsePods(found)
	}
}

// podsPlace returns the place of an experiment that names pods.
func (x Experiment) podsPlace() (in pods.Deployment, err error) {
	if err := x.podChoice().Check(); err != nil {
		return in, fmt.Errorf("--pods: %w", err)
	}
	if x.Compose != "" || x.Containers != "" {
		return in, errors.New("--pods cannot be used with --compose or --containers")
	}
	if file := x.fileInPods(); file != nil {
		return pods.Deployment{Guest: guestOf(file, systems.Connected), Pods: x.pods}, nil
	}
	g, ok := guest.BuiltIn(x.System, x.clientPort)
	if !ok {
		return in, fmt.Errorf("%s cannot run in pods", x.System.Describe().Name)
	}
	return pods.Deployment{Guest: g, Pods: x.pods}, nil
}

// PodNeeds returns what a run may do to its pods. Further faults count beside its own.
func (x Experiment) PodNeeds(further ...nemesis.Fault) (n kubernetes.Needs, err error) {
	p, in, err := x.plan()
	if err != nil {
		return n, err
	}
	if inPods, ok := in.(pods.Deployment); ok {
		n = inPods.NeedsOf(append(p.PossibleFaults(), further...))
	}
	return n, nil
}
