package experiment

import (
	"context"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/places/kubernetes"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/own"
)

// fileInPods returns the system if it is that of a file whose nodes are pods, and otherwise nil.
func (x *Experiment) fileInPods() *own.System {
	if s, ok := x.System.(*own.System); ok && s.Pods() != nil {
		return s
	}
	return nil
}

func (x *Experiment) podSettings() []systems.Setting {
	if _, ok := x.System.(systems.Adopting); !ok && x.fileInPods() == nil {
		return nil
	}
	all := []systems.Setting{
		{Name: podsSetting, Usual: true, To: systems.Lines{Text: &x.Pods, Given: &x.flagged.pods},
			Usage: "test the cluster in `pods` of Kubernetes: statefulset/NAME, a selector such as app=zk, or names; may be repeated"},
		{Name: "namespace", To: &x.Namespace, Beside: podsSetting, Usage: "`name` of the pods' namespace (default: that of the context)"},
		{Name: "context", To: &x.Context, Beside: podsSetting, Usage: "`name` of a context in the kubeconfig (default: the current one)"},
		{Name: "helper-image", To: &x.HelperImage, Beside: podsSetting,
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
	if err := (&plan{Experiment: *x}).adoptPods(); err != nil {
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

// adoptPods is adopt for pods.
func (p *plan) adoptPods() error {
	if err := p.podChoice().Check(); err != nil {
		return fmt.Errorf("--pods: %w", err)
	}
	s, builtIn := p.System.(systems.Adopting)
	switch {
	case p.Compose != "" || p.Containers != "":
		return errors.New("--pods cannot be used with --compose or --containers")
	case builtIn:
		p.System = &adopting{System: p.System, Adopting: s, found: p.found, chosen: chosenPods{pods: p.pods, system: s, port: p.clientPort}}
	case p.fileInPods() == nil:
		return fmt.Errorf("%s cannot run in pods", p.System.Describe().Name)
	}
	p.Place = systems.Connected
	return nil
}

// PodNeeds returns what a run may do to its pods, and whether it has any fault. Further faults count
// beside its own.
func (x Experiment) PodNeeds(further ...nemesis.Fault) (n kubernetes.Needs, hasFaults bool, err error) {
	p, err := x.plan()
	if err != nil {
		return n, false, err
	}
	return p.podNeeds(further...), len(further)+len(p.possibleFaults()) > 0, nil
}

// podAdoption returns how the nodes are found among the pods.
func (p *plan) podAdoption() systems.Adoption {
	if builtIn, ok := p.System.(systems.Adopting); ok {
		return chosenPods{system: builtIn, port: p.clientPort}.adoption()
	}
	ofFile, _ := p.choice()
	return systems.Adoption{Port: ofFile.Port}
}

func (p *plan) podNeeds(further ...nemesis.Fault) kubernetes.Needs {
	adoption := p.podAdoption()
	n := kubernetes.Needs{Port: adoption.Port, ReadsFiles: adoption.ReadsFiles}
	for _, f := range append(p.possibleFaults(), further...) {
		switch f.Family() {
		case nemesis.Network:
			n.Breaks = true
		case nemesis.Processes:
			n.Pauses = n.Pauses || f.Traits().Any(histories.Pauses)
			n.Kills = n.Kills || f.Traits().Any(histories.Kills)
			n.Deletes = n.Deletes || f.Action() == nemesis.DeletePod
		}
	}
	return n
}

// checkPods returns why the cluster would not allow the run, or nil.
func (p *plan) checkPods(ctx context.Context) error {
	if p.pods == nil {
		return nil
	}
	return p.pods.Check(ctx, p.podNeeds())
}

// observePods records in the history what Kubernetes does to the nodes, until stop is called. That adds
// the warnings about the pods to the run.
func (r *recording) observePods() (stop func() error) {
	if r.inPods == nil {
		return func() error { return nil }
	}
	r.inPods.Observe(func(f histories.Fault) { f.Instant(r.rec.Note) })
	return func() error {
		r.inPods.Observe(nil)
		info := r.run.Info
		info.Warn(notes(checker.CodeSystemRemark, r.inPods.Warnings())...)
		return r.run.SetInfo(info)
	}
}

// lateCrashes returns the crashes of pods during the final reads, which Kubernetes shows late. The clients must
// have ended, or the wait would look like an outage.
func (r *recording) lateCrashes(ctx context.Context) error {
	if r.inPods == nil || r.notRestarted != nil {
		return nil
	}
	return errors.Join(r.inPods.CatchUp(ctx), r.inPods.Died())
}
