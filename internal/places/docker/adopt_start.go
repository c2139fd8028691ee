package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/places/internal/compose"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// startPlan says what becomes of the needed services that do not run.
type startPlan struct {
	start []string
	// creates is set if the nodes have no containers yet.
	creates bool
	// jobs have done their work for the nodes that run.
	jobs []string
	// absent have no containers, although other parts of the cluster do. They get none: the cluster would
	// remember a member whose data is removed after the run.
	absent []string
}

// planStart decides which services to start. named is set if the user has named the servers.
func (p *project) planStart(named bool) (plan startPlan, err error) {
	servers := p.needs.Servers
	if len(servers) == 0 {
		servers = p.needs.All
	}
	existing := p.containersOf(servers)
	plan.creates = len(existing) == 0
	if err := p.refuseDoubt(existing); err != nil {
		return plan, err
	}
	for _, service := range p.needs.All {
		containers := p.own[service]
		isServer := slices.Contains(p.needs.Servers, service)
		isJob := p.config.Awaited(service, compose.Completed) || (!isServer && p.config.MayBeJob(service))
		paused := slices.IndexFunc(containers, func(c container.InspectResponse) bool { return c.State.Paused })
		switch {
		case paused >= 0 && slices.Contains(p.needs.Core, service):
			return plan, fmt.Errorf("%s is paused: run %s", service, p.Hint("unpause", service))
		case paused >= 0:
		case len(containers) == 0 && plan.creates:
			plan.start = append(plan.start, service)
		case len(containers) == 0 && named && isServer:
			return plan, fmt.Errorf("%s has no container, but other nodes do; it would stay a member of their cluster after the run, so first run %s",
				service, p.Hint("up", "--detach", service))
		case len(containers) == 0:
			if !isJob && slices.Contains(p.needs.Core, service) {
				plan.absent = append(plan.absent, service)
			}
		case !slices.ContainsFunc(containers, isStopped):
		case isJob && anyRuns(existing) && !slices.ContainsFunc(containers, func(c container.InspectResponse) bool { return isStopped(c) && !isDone(c) }):
			plan.jobs = append(plan.jobs, service)
		default:
			plan.start = append(plan.start, service)
		}
	}
	return plan, nil
}

// refuseDoubt asks for the nodes if a service that may be one does not run, and no server does. To start it
// may reset the user's data, and without it the cluster may pass where the whole would not.
func (p *project) refuseDoubt(servers []container.InspectResponse) error {
	unclear := slices.DeleteFunc(slices.Clone(p.needs.Doubtful), func(service string) bool { return anyRuns(p.own[service]) })
	switch {
	case len(unclear) == 0 || anyRuns(servers):
		return nil
	case len(p.needs.Servers) == 0:
		return fmt.Errorf("no service looks like a node of this system, and some may be jobs, so nothing was started; check the system's name, or name the nodes with --services: there are %s",
			strings.Join(unclear, ", "))
	}
	return fmt.Errorf("%s may be a node or a job, so nothing was started; use --services %s, and add it there if it is a node",
		strings.Join(unclear, " or "), strings.Join(p.needs.Servers, ","))
}

func isStopped(c container.InspectResponse) bool { return !c.State.Running }

// isDone reports whether a container has ended with 0.
func isDone(c container.InspectResponse) bool {
	return c.State.Status == container.StateExited && c.State.ExitCode == 0
}

// startServices starts what the cluster needs and does not run, after it has noted how to undo that.
func (a *Adopted) startServices(ctx context.Context, p *project) error {
	plan, err := p.planStart(a.choice.Services != nil)
	if err != nil {
		return err
	}
	if len(plan.start) == 0 {
		a.sayPlan(p, plan)
		return nil
	}
	networks, err := a.engine.api.NetworkList(ctx, client.NetworkListOptions{})
	if err != nil {
		return err
	}
	if err := cmp.Or(p.refuseTaken(plan.start), p.refuseReplacing(plan.start, networks.Items)); err != nil {
		return err
	}
	a.sayPlan(p, plan)
	// Compose waits only for the dependencies that it starts itself.
	running := slices.DeleteFunc(p.awaitedBy(plan.start), func(service string) bool { return slices.Contains(plan.start, service) })
	if err := a.awaitHealth(ctx, p, running); err != nil {
		return err
	}
	if err := a.checkDependencies(ctx, p, plan.start, running); err != nil {
		return err
	}
	if err := a.undo.noteStart(ctx, a.engine, p, plan, networks.Items); err != nil {
		return err
	}
	copies := map[string]int{}
	for service, containers := range p.own {
		copies[service] = len(containers)
	}
	failed := p.Up(ctx, plan.start, copies, a.undo.file.Share)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err := a.engine.refreshProject(ctx, p); err != nil {
		return errors.Join(failed, err)
	}
	if err := a.undo.noteMade(p, plan); err != nil {
		return errors.Join(failed, err)
	}
	a.noteStartedContainers(p)
	if failed != nil {
		return cmp.Or(a.checkDependencies(ctx, p, plan.start, p.awaitedBy(plan.start)), failed)
	}
	if err := a.awaitInstances(ctx, p); err != nil {
		return err
	}
	waited := p.needs.Core
	if len(waited) == 0 {
		waited = p.needs.All
	}
	return a.awaitHealth(ctx, p, slices.DeleteFunc(plan.start, func(service string) bool { return !slices.Contains(waited, service) }))
}

// Temporary reports whether all data of the cluster goes away with Close: the run has created the containers of its
// members, and every volume to which they can write.
func (a *Adopted) Temporary() bool {
	start := a.undo.Start
	if start == nil {
		return false
	}
	for _, name := range a.cluster.Members() {
		c := a.all[name]
		if !slices.Contains(start.Made, c.id) || slices.ContainsFunc(a.lastSeenState(c).Mounts, a.outlivesRun) {
			return false
		}
	}
	return true
}

// outlivesRun reports whether what a container of the run writes to a mount is still there after Close.
func (a *Adopted) outlivesRun(m container.MountPoint) bool {
	if m.Type == mount.TypeVolume {
		return m.RW && slices.Contains(a.undo.lastingVolumes, m.Name)
	}
	return m.RW && m.Type != mount.TypeTmpfs
}

// sayPlan says which services are started, and which are not.
func (a *Adopted) sayPlan(p *project, plan startPlan) {
	if len(plan.start) > 0 {
		a.printProgress("starting the services %s", strings.Join(plan.start, ", "))
	}
	if len(plan.jobs) > 0 {
		a.printProgress("taken for jobs that have finished, and not started again: %s", strings.Join(plan.jobs, ", "))
	}
	if len(plan.absent) > 0 {
		a.addWarning("the cluster is tested without %s, for which there is no container; to include it, first run %s",
			strings.Join(plan.absent, ", "), p.Hint(append([]string{"up", "--detach"}, plan.absent...)...))
	}
	var left, members []string
	for _, service := range p.config.Names() {
		switch {
		case anyRuns(p.own[service]), slices.Contains(slices.Concat(plan.start, plan.jobs, plan.absent), service):
		case a.choice.Marks.DialledBy != "" && slices.Contains(p.needs.Omitted, service):
			members = append(members, service)
		default:
			left = append(left, service)
		}
	}
	if left != nil {
		a.printProgress("not started: %s; if the cluster needs one, name it with --services", strings.Join(left, ", "))
	}
	if members != nil {
		a.addWarning("not started: %s, although %s may be among them; if so, add them to --services", strings.Join(members, ", "), a.choice.Marks.DialledBy)
	}
}

// awaitedBy lists the services whose health or end one of these waits for.
func (p *project) awaitedBy(services []string) []string {
	return slices.DeleteFunc(p.config.Names(), func(dependency string) bool { return p.serviceWaitingFor(services, dependency) == "" })
}

// serviceWaitingFor returns one of the services that waits for the health or the end of a dependency, or "".
func (p *project) serviceWaitingFor(services []string, dependency string) string {
	for _, service := range services {
		if condition := p.config.Services[service].DependsOn[dependency].Condition; condition == compose.Healthy || condition == compose.Completed {
			return service
		}
	}
	return ""
}

// checkDependencies returns why one of the dependencies keeps services from starting, or nil.
func (a *Adopted) checkDependencies(ctx context.Context, p *project, services, dependencies []string) error {
	for _, dependency := range dependencies {
		for _, c := range p.own[dependency] {
			var why, output string
			switch health := c.State.Health; {
			case c.State.Status == container.StateExited && c.State.ExitCode != 0:
				why = fmt.Sprintf("has ended with exit status %d", c.State.ExitCode)
				output = crash.Line(a.engine.printed(ctx, c.ID, c.Config.Tty, c.State.StartedAt, ""), c.State.ExitCode)
			case c.State.Running && health != nil && health.Status == container.Unhealthy && p.config.Awaited(dependency, compose.Healthy):
				why = "is unhealthy"
				if n := len(health.Log); n > 0 {
					why += fmt.Sprintf(": its health check ends with exit status %d", health.Log[n-1].ExitCode)
					output = strings.Join(strings.Fields(health.Log[n-1].Output), " ")
				}
			default:
				continue
			}
			return errors.New(strings.TrimSuffix(fmt.Sprintf("%s depends on %s, which %s: %s", p.serviceWaitingFor(services, dependency), dependency, why, output), ": "))
		}
	}
	return nil
}

// awaitHealth returns once no health check of these services is still starting, and no job among them
// that others wait for still runs.
func (a *Adopted) awaitHealth(ctx context.Context, p *project, services []string) error {
	ctx, cancel := context.WithTimeout(ctx, compose.Timeout)
	defer cancel()
	return systems.Await(ctx, a, "the services to be healthy", func() error {
		for _, service := range services {
			for i, c := range p.own[service] {
				c, err := a.engine.inspectContainer(ctx, c.ID)
				if err != nil {
					return err
				}
				p.own[service][i] = c
				starting := c.State.Health != nil && c.State.Health.Status == container.Starting
				if c.State.Running && (starting || p.config.Awaited(service, compose.Completed)) {
					return fmt.Errorf("%s is not ready", service)
				}
			}
		}
		return nil
	})
}

// refreshProject looks again at the containers of a project.
func (e *Engine) refreshProject(ctx context.Context, p *project) (err error) {
	if p.everyone, err = e.allContainers(ctx); err != nil {
		return err
	}
	return e.inspectOwn(ctx, p)
}

func (e *Engine) allContainers(ctx context.Context) ([]container.Summary, error) {
	list, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true})
	return list.Items, err
}
