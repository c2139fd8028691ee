package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// To adopt pods is to make the user's running pods usable as the nodes of a run. Adopt does that in five steps, each of
// which needs the ones before, and sets the fields of Adopted that are named here:
//
//	watchPods      follows the state of the pods, and lists their Services (routes)
//	startHelpers   gives each pod its network helper (all)
//	findCluster    asks the system which pods are members (cluster), and drops the others from all
//	followMembers  prepares the members for faults, and follows their restarts and their logs
//	openLinks      prepares the links between the members, if the run has faults of the network (links)
//
// Each step registers how to undo what it has started. So Close also cleans up after a step that failed halfway.

// Run is what Adopt has to know about a run. The functions may be nil.
type Run struct {
	Needs Needs
	// Say is told what the user should know at once.
	Say func(text string)
	// Hide is as in systems.Needs.
	Hide secrets.Hider
}

// Adopted is the user's pods while a run uses them as its nodes. The package comment explains their helpers.
type Adopted struct {
	pods     *Pods
	adoption systems.Adoption
	run      Run
	dir      string
	began    time.Time

	routes  []serviceRoute
	all     map[string]*node // by name; never changed after Adopt
	fleet   *fleet.Fleet
	cluster fleet.Cluster
	links   *fleet.Links // nil unless they can have faults

	closers []func() error // which Close calls, the last first
	closed  sync.Once

	mu       sync.Mutex
	warnings []string
	observer func(histories.Fault) // see Observe
	// faulty is true while a fault is in force, and healed says when the last has ended.
	faulty bool
	healed time.Time
}

var (
	_ systems.Adopted = (*Adopted)(nil)
	_ systems.Site    = (*Adopted)(nil)
)

// Adopt finds the nodes of a system among the pods, and returns once they serve. Their logs, and what
// has to be undone, are kept in dir. The pods can have one Adopted at a time.
func (p *Pods) Adopt(ctx context.Context, run Run, of systems.Adoption, dir string) (*Adopted, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if p.kept != nil { // several runs share the helpers, so these must cover the needs of all: see KeepHelpers
		run.Needs = *p.kept
	}
	run.Needs.Port = of.Port
	run.Needs.ReadsFiles = of.ReadsFiles
	a := &Adopted{pods: p, adoption: of, run: run, dir: dir, began: time.Now(), all: map[string]*node{}, fleet: fleet.New()}
	a.fleet.Remote = true
	a.fleet.Unattended = true
	a.fleet.Noun = "pod"
	a.fleet.Revive = a.dropEndedHelpers
	for _, step := range []func(context.Context) error{a.watchPods, a.startHelpers, a.findCluster, a.followMembers, a.openLinks} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(err, a.Close())
		}
	}
	return a, nil
}

// watchPods opens the journal of what has to be undone, begins to watch the pods, and lists their Services.
func (a *Adopted) watchPods(ctx context.Context) error {
	endHelpers, err := a.pods.openJournal(a.dir)
	if err != nil {
		return err
	}
	a.closers = append(a.closers, endHelpers)
	unwatch, err := a.pods.watchPods(ctx)
	if err != nil {
		return err
	}
	a.atClose(unwatch)
	a.routes, err = a.pods.listRoutes(ctx)
	return err
}

// startHelpers gives each pod its network helper.
func (a *Adopted) startHelpers(ctx context.Context) error {
	a.atClose(a.fleet.Close)
	for _, name := range a.pods.names {
		latest := a.pods.latestPod(name)
		if err := latest.checkUsable(); err != nil {
			return err
		}
		a.all[name] = &node{Adopted: a, name: name, server: latest.serverContainer(a.adoption.Port)}
	}
	// A pod keeps the record of every ephemeral container, also of one that failed. So try one pod for each
	// image of a server first. A helper that does not work then leaves its record only there.
	for _, name := range a.pods.oneNodePerImage(a.run.Needs) {
		server := a.all[name].server
		if _, err := a.pods.containerFor(ctx, name, server, networkSpec(server, a.run.Needs)); err != nil {
			return fmt.Errorf("the helper in %s: %w", name, err)
		}
	}
	return systems.Each(a.all, func(n *node) error { return n.attendNetwork(ctx) })
}

// findCluster decides which pods are nodes and which work with them.
func (a *Adopted) findCluster(ctx context.Context) (err error) {
	a.cluster, err = a.fleet.Find(ctx, fleet.Search{
		Adoption: a.adoption, Candidates: a.pods.Names(), Named: true, DNSTimeout: dnsTimeout, Say: a.printProgress,
		Follow: func(ctx context.Context, name string) error { return a.all[name].attendNetwork(ctx) },
	})
	if err != nil {
		return a.explainLogin(err)
	}
	a.fleet.Keep(a.cluster.Members())
	maps.DeleteFunc(a.all, func(name string, _ *node) bool { return !slices.Contains(a.cluster.Members(), name) })
	if a.adoption.Instances.Names == nil { // the instances of an application need no port
		a.cluster.Introduce(a.printProgress, func(node string) string { return fmt.Sprint("port ", a.fleet.Port(node)) })
	}
	for _, text := range slices.Concat(a.cluster.Limits, a.cluster.Strangers) {
		a.addWarning(text)
	}
	return nil
}

// findStrangersByConnections returns a sentence for each stranger: a pod that may be part of the cluster,
// since a node has connected to it, but that the user has not named. It also warns if the nodes are
// connected to anything outside their namespace.
func (a *Adopted) findStrangersByConnections() []string {
	strangers, outside := a.pods.unnamedPartners(a.cluster, a.routes)
	if outside != nil {
		a.addWarning("the nodes are connected to " + strings.Join(outside, ", ") + ", outside their namespace, from which no partition cuts them off; a leader that has its lock there keeps it")
	}
	return strangers
}

// followMembers gives the members their process helpers, and follows their restarts and their logs.
func (a *Adopted) followMembers(ctx context.Context) error {
	for _, n := range a.all {
		a.atClose(n.dismissProcessHelper)
	}
	if err := systems.Each(a.all, func(n *node) error { return n.prepareForFaults(ctx) }); err != nil {
		return err
	}
	for _, n := range a.all {
		output, err := n.newOutput(ctx)
		if err != nil {
			return err
		}
		a.closers = append(a.closers, output.close)
		a.untilClose(output.followRestarts)
		a.untilClose(n.keepHelpersRunning)
		a.untilClose(n.followEnds)
		a.untilClose(n.followRestarts)
	}
	return nil
}

// openLinks prepares the links for faults of the network, if the run needs them. If the adoption has a name
// for the API server of Kubernetes, the pods get links to that server too.
func (a *Adopted) openLinks(ctx context.Context) error {
	if !a.run.Needs.Breaks {
		return nil
	}
	if name := a.adoption.Instances.APIServer; name != "" {
		addresses, err := a.pods.apiServerAddresses(ctx)
		if err == nil {
			err = a.fleet.Set(fleet.Host{Name: name, Addresses: addresses, Untouched: true}, nil)
		}
		if err != nil {
			return fmt.Errorf("the address of the API server: %w", err)
		}
	}
	partners := a.findStrangersByConnections()
	for _, text := range partners {
		a.addWarning(text)
	}
	a.links = a.fleet.OpenLinks(slices.Concat(a.cluster.Strangers, partners))
	a.untilClose(func(ctx context.Context) { a.links.WatchRoster(ctx, a.adoption, a.cluster.Nodes) })
	return a.links.Prepare()
}

// Strangers has a sentence for each member that the cluster lists, and that is in none of the pods.
func (a *Adopted) Strangers() []string { return slices.Clone(a.cluster.Strangers) }

// atClose lets Close call do, which cannot fail.
func (a *Adopted) atClose(do func()) {
	a.closers = append(a.closers, func() error {
		do()
		return nil
	})
}

// untilClose calls do in the background, with a context that Close ends.
func (a *Adopted) untilClose(do func(context.Context)) {
	a.atClose(background.Start(context.Background(), do))
}

// Close heals all faults, and ends the helpers. It is safe to call twice.
func (a *Adopted) Close() (err error) {
	a.closed.Do(func() {
		for _, end := range slices.Backward(a.closers) {
			err = errors.Join(err, end())
		}
	})
	return err
}

func (a *Adopted) printProgress(format string, args ...any) {
	if a.run.Say != nil {
		a.run.Say(fmt.Sprintf(format, args...))
	}
}

// addWarning is like printProgress, for something that the verdict has to show too.
func (a *Adopted) addWarning(text string) {
	a.printProgress("%s", text)
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Contains(a.warnings, text) {
		a.warnings = append(a.warnings, text)
	}
}
