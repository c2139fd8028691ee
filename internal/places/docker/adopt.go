package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places/internal/compose"
	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/places/internal/stamped"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Adopted is containers of the user whose nodes can be killed, paused and cut off. Close leaves them
// as they were found. If this program is killed first, Restore does that.
type Adopted struct {
	choice Choice
	engine *Engine
	dir    string
	name   string // the label of its helpers
	image  string // of its helpers; empty if there can be none
	began  time.Time

	all     map[string]*adoptedContainer // never changed after Adopt
	fleet   *fleet.Fleet
	cluster fleet.Cluster
	links   *fleet.Links // nil unless they can have faults
	undo    *undoFile

	// started has the containers that the run has started, by name, even if they have ended.
	started map[string]container.InspectResponse
	outputs []*logCopier
	// clockOffset measures the engine's clock. It is nil unless there are instances.
	clockOffset *nodeclock.Meter

	unwatch func() // ends the watch of the roster and of the counts

	warnings []string
	closed   sync.Once

	mu sync.Mutex
}

var (
	_ systems.Hosts = (*Adopted)(nil)
	_ systems.Site  = (*Adopted)(nil)
)

// adoptedContainer is a container that the user runs.
type adoptedContainer struct {
	name, id string
	likely   bool // its Compose service looks like a node

	// Guarded by Adopted.mu.
	seen container.InspectResponse // after its last start
	down bool                      // on purpose
	// revived is set if somebody else has started it again, such as the engine after a crash.
	revived bool
	// life has the start times of the process that ended then, and of the next process.
	life [2]string
}

// Adopt finds the nodes among the containers, and returns once they serve. A Compose project that
// does not run is started. The nodes' logs, and what has to be undone, are kept in dir.
func Adopt(ctx context.Context, c Choice, dir string) (_ *Adopted, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	a := &Adopted{
		choice: c, dir: dir, name: "stalemate-" + strings.ToLower(rand.Text()[:8]), began: time.Now(),
		all: map[string]*adoptedContainer{}, fleet: fleet.New(), unwatch: func() {},
	}
	if a.engine, err = Connect(ctx); err != nil {
		return nil, err
	}
	a.engine.hideSecrets = c.Hide
	a.fleet.Remote = a.engine.isRemote()
	a.fleet.Revive = a.replaceLostHelpers
	a.fleet.MayExit = c.Instances.Names
	if a.undo, err = newUndoFile(dir, a.engine.Host()); err != nil {
		return nil, errors.Join(err, a.engine.Close())
	}
	for _, step := range []func(context.Context) error{a.findContainers, a.traceFound, a.startHelpers, a.findCluster, a.measureClock, a.followOutputs, a.openLinks} {
		if err := step(ctx); err != nil {
			a.keepLogsOfFailedStart(err)
			return nil, errors.Join(err, a.Close())
		}
	}
	return a, nil
}

// Nodes lists the containers that serve clients, and Others the ones that work with them.
func (a *Adopted) Nodes() []string  { return slices.Clone(a.cluster.Nodes) }
func (a *Adopted) Others() []string { return slices.Clone(a.cluster.Others) }

// Strangers has a sentence for each member that the cluster lists, and that is in none of the containers.
func (a *Adopted) Strangers() []string { return slices.Clone(a.cluster.Strangers) }

// Count returns the number of containers among which the cluster is looked for.
func (a *Adopted) Count() int { return len(a.all) }

// Created reports whether the containers were created for this run.
func (a *Adopted) Created() bool { return a.undo.Project != "" }

// Machine returns nil: the disks and clocks of the user's containers cannot be broken.
func (*Adopted) Machine(string) systems.Machine { return nil }

// HostAbilities implements systems.Site.
func (a *Adopted) HostAbilities() systems.HostAbilities {
	return systems.HostAbilities{
		Proxy:   a.Proxy,
		Created: a.Created(),
	}
}

// Warnings returns what the verdict should say about the place.
func (a *Adopted) Warnings() []string { return slices.Concat(a.warnings, a.clockWarnings()) }

// IDs returns the ids of the nodes' containers.
func (a *Adopted) IDs() (ids []string) {
	for _, name := range a.cluster.Nodes {
		ids = append(ids, a.all[name].id)
	}
	return ids
}

// ClientAddr returns where clients reach a node, which a restart does not change.
func (a *Adopted) ClientAddr(node string) string { return a.fleet.ClientAddr(node) }

// Published returns where the engine publishes the client port of a node now, or "".
func (a *Adopted) Published(node string) string {
	return publishedAddresses(a.lastSeenState(a.all[node]))[a.fleet.Port(node)]
}

// Named returns the container that has a host name or an IP address, or "" if it is none of ours.
func (a *Adopted) Named(host string) string { return a.Locate(host) }

// Locate implements systems.Site for the nodes and the others.
func (a *Adopted) Locate(address string) string {
	if name := a.fleet.Locate(address); slices.Contains(a.cluster.Members(), name) {
		return name
	}
	return ""
}

// Reach implements systems.Site.
func (a *Adopted) Reach(address string) (string, error) { return a.fleet.Reach(address) }

// Proxy returns the host:port of a SOCKS5 proxy, through which programs reach the nodes by the names
// that these advertise.
func (a *Adopted) Proxy() (string, error) { return a.fleet.Proxy() }

// ReadFile returns a small file of a container that runs. It needs Choice.ReadsFiles.
func (a *Adopted) ReadFile(ctx context.Context, node, path string) ([]byte, error) {
	if _, err := a.memberNamed(node); err != nil {
		return nil, err
	}
	return a.fleet.ReadFile(ctx, node, path)
}

func (a *Adopted) lastSeenState(c *adoptedContainer) container.InspectResponse {
	a.mu.Lock()
	defer a.mu.Unlock()
	return c.seen
}

func (a *Adopted) memberNamed(name string) (*adoptedContainer, error) {
	if !slices.Contains(a.cluster.Members(), name) {
		return nil, fmt.Errorf("no node %q: expected %s", name, systems.Either(a.cluster.Nodes))
	}
	return a.all[name], nil
}

// actOnContainer does something to a container, which is noted as broken from before it until Start or Resume.
// It finishes even if ctx is over, so that its outcome is known.
func (a *Adopted) actOnContainer(ctx context.Context, name string, do func(context.Context, *adoptedContainer) error) error {
	c, err := a.memberNamed(name)
	if err == nil {
		err = a.undo.setBroken(c.id, true)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), actTimeout)
	defer cancel()
	if err := do(ctx, c); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// Kill ends a container. The engine applies no restart policy after a kill that it was asked for.
func (a *Adopted) Kill(ctx context.Context, node string) error {
	if err := a.Killable(); err != nil {
		return err
	}
	return a.actOnContainer(ctx, node, func(ctx context.Context, c *adoptedContainer) error {
		a.mu.Lock()
		c.down = true
		a.mu.Unlock()
		return a.fleet.Stop(node, func() error {
			_, err := a.engine.api.ContainerKill(ctx, c.id, client.ContainerKillOptions{Signal: "KILL"})
			return err
		})
	})
}

// Start starts a container unless it runs, with the cuts that are in force. It does not wait until
// the node serves.
func (a *Adopted) Start(ctx context.Context, node string) error {
	return a.actOnContainer(ctx, node, func(ctx context.Context, c *adoptedContainer) error {
		seen, err := a.engine.ensureRunning(ctx, c.id)
		if err != nil {
			return err
		}
		a.mu.Lock()
		c.seen, c.down, c.revived = seen, false, false
		a.mu.Unlock()
		return errors.Join(a.undo.setBroken(c.id, false), a.registerAndStartHelper(ctx, c))
	})
}

// Pause freezes the processes of a container.
func (a *Adopted) Pause(ctx context.Context, node string) error {
	return a.actOnContainer(ctx, node, func(ctx context.Context, c *adoptedContainer) error {
		_, err := a.engine.api.ContainerPause(ctx, c.id, client.ContainerPauseOptions{})
		return err
	})
}

// Resume thaws them. Resuming a container that is not paused is no error.
func (a *Adopted) Resume(ctx context.Context, node string) error {
	return a.actOnContainer(ctx, node, func(ctx context.Context, c *adoptedContainer) error {
		if _, err := a.engine.api.ContainerUnpause(ctx, c.id, client.ContainerUnpauseOptions{}); err != nil {
			if now, unknown := a.engine.inspectContainer(ctx, c.id); unknown != nil || now.State.Paused {
				return err
			}
		}
		return a.undo.setBroken(c.id, false)
	})
}

// Died reports the containers that ended by themselves, also if the engine has started them again.
func (a *Adopted) Died() (err error) {
	for _, name := range a.cluster.Members() {
		if !slices.Contains(a.choice.Instances.Names, name) {
			err = errors.Join(err, a.unexpectedExit(a.all[name]))
		}
	}
	return err
}

func (a *Adopted) unexpectedExit(c *adoptedContainer) error {
	ctx, cancel := context.WithTimeout(context.Background(), actTimeout)
	defer cancel()
	before := a.lastSeenState(c).State.StartedAt
	now, err := a.engine.inspectContainer(ctx, c.id)
	a.mu.Lock()
	expected, revived, life := c.down || c.seen.State.StartedAt != before, c.revived, c.life
	a.mu.Unlock()
	if err != nil || expected || a.isFinishedJob(c.name, now) {
		return nil
	}
	if !revived {
		life = [2]string{before}
		if now.State.StartedAt != before {
			life[1] = now.State.StartedAt
		}
	}
	if revived = revived || now.State.StartedAt != before; !revived && now.State.Running && !now.State.Restarting {
		return nil
	}
	died := &local.DiedError{Node: c.name, Exit: fmt.Errorf("exit status %d", now.State.ExitCode), Log: a.Log(c.name)}
	if revived {
		died.Exit = errors.New("the engine has started it again")
	}
	printed := a.engine.printed(ctx, c.id, now.Config.Tty, life[0], life[1])
	if printed == "" && !now.State.Running { // some engines note the start only after the lines of a short life
		printed = a.engine.printed(ctx, c.id, now.Config.Tty, "", "")
	}
	died.Line = crash.Line(printed, now.State.ExitCode)
	died.Tail = crash.Tail(printed, crash.TailLines)
	return died
}

// isFinishedJob reports whether a container that works with the nodes, and has no role among them, has ended with 0.
func (a *Adopted) isFinishedJob(name string, now container.InspectResponse) bool {
	hasRole := slices.ContainsFunc(a.cluster.Roles, func(r fleet.Role) bool { return slices.Contains(r.Hosts, name) })
	return isDone(now) && slices.Contains(a.cluster.Others, name) && !hasRole
}

// Log returns the file that has what a container prints during the run.
func (a *Adopted) Log(node string) string { return filepath.Join(a.dir, node, runfolder.ServerLog) }

// followOutputs begins to copy what the members have printed since Adopt was called. The engine's
// clock may be another than ours, as in a virtual machine.
func (a *Adopted) followOutputs(context.Context) error {
	since := a.began.Add(-a.engine.maxClockLag)
	for _, name := range a.cluster.Members() {
		c := a.all[name]
		after := since
		var ended func()
		if instances := a.choice.Instances; slices.Contains(instances.Names, name) {
			after = a.endOfEarlierProcess(c)
			ended = func() { instances.Ended(name) }
		}
		instance := stamped.NewInstance(name, a.choice.Instances, a.clockOffset)
		followed, err := a.engine.followOutput(c.id, a.lastSeenState(c).Config.Tty, after, a.Log(name), ended, instance)
		if err != nil {
			return err
		}
		a.outputs = append(a.outputs, followed)
	}
	return nil
}

// endOfEarlierProcess returns a time after which all lines of a container are of its present process. Its start
// will not do, since some engines note that after the first lines.
func (a *Adopted) endOfEarlierProcess(c *adoptedContainer) time.Time {
	finished, _ := time.Parse(time.RFC3339Nano, a.lastSeenState(c).State.FinishedAt) // zero if there was none
	return finished
}

// Close heals all faults, and ends a Compose project that was started for the run. It is safe to
// call twice.
func (a *Adopted) Close() (err error) {
	a.closed.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), compose.Timeout)
		defer cancel()
		a.unwatch()
		a.fleet.Close()
		background.Each(a.outputs, func(o *logCopier) { _ = o.Close(ctx) }) // not every logging driver keeps one
		err = errors.Join(a.clockOffset.Close(), a.engine.awaitRemoval(ctx, a.name), a.undo.restoreContainers(ctx, a.engine, nil), a.engine.Close())
	})
	return err
}
