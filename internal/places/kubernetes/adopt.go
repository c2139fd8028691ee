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
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Run is what Adopt has to know about a run. The functions may be nil.
type Run struct {
	Needs Needs
	// Say is told what the user should know at once.
	Say func(text string)
	// Hide is as in systems.Needs.
	Hide secrets.Hider
}

// Adopted is pods that have helpers.
type Adopted struct {
	pods     *Pods
	adoption systems.Adoption
	run      Run
	dir      string
	began    time.Time

	routes  []serviceRoute
	all     map[string]*node // never changed after Adopt
	fleet   *fleet.Fleet
	cluster fleet.Cluster
	links   *fleet.Links // nil unless they can have faults

	closers []func() error // which Close calls, the last first
	closed  sync.Once

	mu       sync.Mutex
	warnings []string
	observer func(histories.Fault)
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
func (p *Pods) Adopt(ctx context.Context, run Run, of systems.Adoption, dir string) (_ *Adopted, err error) {
	a := &Adopted{pods: p, adoption: of, run: run, began: time.Now(), all: map[string]*node{}, fleet: fleet.New()}
	if a.dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	if p.kept != nil {
		a.run.Needs = *p.kept
	}
	a.run.Needs.Port = of.Port
	a.run.Needs.ReadsFiles = of.ReadsFiles
	a.fleet.Remote = true
	a.fleet.Unattended = true
	a.fleet.Revive = a.dropEndedHelpers
	for _, step := range []func(context.Context) error{a.watchPods, a.startHelpers, a.findCluster, a.followMembers, a.openLinks} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(err, a.Close())
		}
	}
	return a, nil
}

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

// startHelpers gives each pod its network helper. One of each kind goes first, so that an image that does
// not work leaves its record only there.
func (a *Adopted) startHelpers(ctx context.Context) error {
	a.atClose(a.fleet.Close)
	for _, name := range a.pods.names {
		one := a.pods.latestPod(name)
		if err := one.checkUsable(); err != nil {
			return err
		}
		a.all[name] = &node{Adopted: a, name: name, server: one.serverContainer(a.adoption.Port)}
	}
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
	if a.adoption.Instances.Names == nil { // which need no port
		a.cluster.Introduce(a.printProgress, func(node string) string { return fmt.Sprint("port ", a.fleet.Port(node)) })
	}
	if len(a.cluster.Strangers) == 0 && a.run.Needs.Breaks {
		var outside []string
		if a.cluster.Strangers, outside = a.pods.unnamedPartners(a.cluster, a.routes); outside != nil {
			a.addWarning("the nodes are connected to " + strings.Join(outside, ", ") + ", outside their namespace, from which no partition cuts them off; a leader that has its lock there keeps it")
		}
	}
	for _, text := range slices.Concat(a.cluster.Limits, a.cluster.Strangers) {
		a.addWarning(text)
	}
	return nil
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
		o, err := n.newOutput(ctx)
		if err != nil {
			return err
		}
		a.closers = append(a.closers, o.close)
		a.untilClose(o.followRestarts)
		a.untilClose(n.keepHelpersRunning)
		a.untilClose(n.followEnds)
		a.untilClose(n.followRestarts)
	}
	return nil
}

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
	a.links = a.fleet.OpenLinks(a.cluster.Strangers)
	a.untilClose(func(ctx context.Context) { a.links.WatchRoster(ctx, a.adoption, a.cluster.Nodes) })
	return a.links.Prepare()
}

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

// Nodes lists the pods that serve clients, and Others the ones that work with them.
func (a *Adopted) Nodes() []string  { return slices.Clone(a.cluster.Nodes) }
func (a *Adopted) Others() []string { return slices.Clone(a.cluster.Others) }

// ClientAddr returns where clients reach a node, also after its pod was replaced.
func (a *Adopted) ClientAddr(node string) string { return a.fleet.ClientAddr(node) }

// Named implements systems.Adopted.
func (a *Adopted) Named(host string) string { return a.Locate(host) }

// Locate implements systems.Site for the nodes and the others.
func (a *Adopted) Locate(address string) string {
	if name := a.fleet.Locate(address); a.all[name] != nil {
		return name
	}
	return ""
}

// Reach implements systems.Site.
func (a *Adopted) Reach(address string) (string, error) { return a.fleet.Reach(address) }

// Spread implements systems.HostAbilities.Spread.
func (a *Adopted) Spread(address string) []string { return a.fleet.Spread(address) }

// Proxy returns the host:port of a SOCKS5 proxy, through which programs reach the nodes by their own names.
func (a *Adopted) Proxy() (string, error) { return a.fleet.Proxy() }

// Links is nil without Needs.Breaks.
func (a *Adopted) Links() systems.Links {
	if a.links == nil {
		return nil
	}
	return a.links
}

// Log returns the file that has what a server prints during the run.
func (a *Adopted) Log(node string) string { return filepath.Join(a.dir, node, runfolder.ServerLog) }

// Warnings returns what the verdict should say about the place.
func (a *Adopted) Warnings() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.warnings)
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

// HostAbilities implements systems.Site.
func (a *Adopted) HostAbilities() systems.HostAbilities {
	return systems.HostAbilities{
		Spread:   a.Spread,
		Delete:   a.Delete,
		Comeback: a.Comeback,
		Proxy:    a.Proxy,
	}
}

// Machine returns nil: the disks and clocks of pods cannot be broken.
func (*Adopted) Machine(string) systems.Machine { return nil }
