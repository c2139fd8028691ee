package docker

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/systems"
)

// The labels that Compose gives to what it creates.
const (
	projectLabel = "com.docker.compose.project"
	filesLabel   = "com.docker.compose.project.config_files"
	serviceLabel = "com.docker.compose.service"
	oneOffLabel  = "com.docker.compose.oneoff"
)

// composeTime is how long a command of Compose may take; it may pull images.
const composeTime = 5 * time.Minute

// compose runs a command of the user's Compose on a file, and returns its output.
func compose(ctx context.Context, file string, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, composeTime)
	defer cancel()
	command := []string{"docker", "compose"}
	if exec.CommandContext(ctx, "docker", "compose", "version").Run() != nil {
		if _, err := exec.LookPath("docker-compose"); err != nil {
			return nil, fmt.Errorf("the services of %s do not run, and starting them needs docker compose: see https://docs.docker.com/compose/install", file)
		}
		command = []string{"docker-compose"}
	}
	command = slices.Concat(command, []string{"-f", file}, args)
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stderr, cmd.Dir = &said, filepath.Dir(file)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, actTimeout
	out, err := cmd.Output()
	if err != nil {
		lines := strings.Split(strings.TrimSpace(said.String()), "\n")
		err = fmt.Errorf("%s: %w: %s", strings.Join(command, " "), err, lines[len(lines)-1])
	}
	return out, err
}

// findServices finds the containers of the Compose project that run. If none does, it starts them.
func (a *Adopted) findServices(ctx context.Context) error {
	file, err := filepath.Abs(a.choice.Compose)
	if err != nil {
		return err
	}
	all, err := a.engine.containersOf(ctx, file)
	if err == nil && !anyRuns(all) {
		all, err = a.startProject(ctx, file, len(all) == 0)
	}
	if err != nil {
		return err
	}
	copies := map[string]int{}
	for _, c := range all {
		copies[c.Config.Labels[serviceLabel]]++
	}
	of := map[string][]string{} // the names of each service's containers
	for _, c := range all {
		service := c.Config.Labels[serviceLabel]
		name := service
		if copies[service] > 1 {
			name = strings.TrimPrefix(c.Name, "/")
		}
		of[service] = append(of[service], name)
		if c.State.Running && !c.State.Paused {
			a.all[name] = &adoptee{name: name, id: c.ID, seen: c}
		} else if slices.Contains(a.choice.Services, service) || (a.choice.Services == nil && exposes(c, a.choice.Port)) {
			if a.undo.Compose != "" { // it was started a moment ago
				return a.died(&adoptee{name: name, id: c.ID, seen: c})
			}
			return fmt.Errorf("%s is %s, but other services of %s run: start all nodes, or stop all services", name, c.State.Status, a.choice.Compose)
		}
	}
	var chosen []string
	for _, service := range a.choice.Services {
		if of[service] == nil {
			return fmt.Errorf("%s has no container of a service %q: expected %s", a.choice.Compose, service, systems.Either(slices.Sorted(maps.Keys(of))))
		}
		if slices.Contains(chosen, of[service][0]) {
			return fmt.Errorf("the service %s is named twice: expected each once", service)
		}
		chosen = append(chosen, slices.Sorted(slices.Values(of[service]))...)
	}
	a.choice.Services = chosen
	return nil
}

// exposes reports whether a container publishes a port when it runs.
func exposes(c container.InspectResponse, port int) bool {
	for exposed := range c.HostConfig.PortBindings {
		if int(exposed.Num()) == port {
			return true
		}
	}
	return false
}

// containersOf returns the containers of the project of a Compose file. Their labels name the file,
// whatever the project is called. If the file has moved since, Compose is asked.
func (e *Engine) containersOf(ctx context.Context, file string) (all []container.InspectResponse, err error) {
	wanted, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	listed, err := e.containers(ctx, projectLabel)
	if err != nil {
		return nil, err
	}
	var ids []string
	projects := map[string]bool{}
	for _, c := range listed {
		for path := range strings.SplitSeq(c.Labels[filesLabel], ",") {
			if found, err := os.Stat(path); err == nil && os.SameFile(found, wanted) && c.Labels[oneOffLabel] != "True" {
				ids, projects[c.Labels[projectLabel]] = append(ids, c.ID), true
			}
		}
	}
	if len(projects) != 1 {
		services, err := compose(ctx, file, "config", "--services") // the project may have other files too
		if err != nil {
			return nil, err
		}
		out, err := compose(ctx, file, append([]string{"ps", "--all", "--quiet"}, strings.Fields(string(services))...)...)
		if err != nil {
			return nil, err
		}
		ids = strings.Fields(string(out))
	}
	for _, id := range ids {
		c, err := e.inspect(ctx, id)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// startProject starts a project that is stopped or has no containers, after it has noted how to
// undo that. It returns once no health check is still starting.
func (a *Adopted) startProject(ctx context.Context, file string, create bool) (all []container.InspectResponse, err error) {
	command := []string{"start"}
	a.undo.Compose = file
	if create {
		command = []string{"up", "--detach"}
		if err := a.noteProject(ctx, file); err != nil {
			a.undo.Compose = "" // nothing was started
			return nil, err
		}
	}
	if err := a.undo.write(); err != nil {
		return nil, err
	}
	if _, err := compose(ctx, file, command...); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, composeTime)
	defer cancel()
	err = systems.Await(ctx, a, "the services to be healthy", func() (err error) {
		all, err = a.engine.containersOf(ctx, file)
		for _, c := range all {
			if c.State.Running && c.State.Health != nil && c.State.Health.Status == container.Starting {
				err = errors.Join(err, fmt.Errorf("%s is starting", c.Config.Labels[serviceLabel]))
			}
		}
		return err
	})
	return all, err
}

// noteProject notes the name of a project, and the containers and volumes that it has already.
func (a *Adopted) noteProject(ctx context.Context, file string) error {
	out, err := compose(ctx, file, "config", "--format", "json")
	if err != nil {
		return err
	}
	var config struct{ Name string }
	if err := json.Unmarshal(out, &config); err != nil || config.Name == "" {
		return errors.Join(fmt.Errorf("docker compose config does not name the project of %s", file), err)
	}
	containers, err := a.engine.containers(ctx, projectLabel+"="+config.Name)
	if err != nil {
		return err
	}
	for _, c := range containers {
		a.undo.Containers = append(a.undo.Containers, c.ID)
	}
	if a.undo.Volumes, err = a.engine.volumesOf(ctx, config.Name); err == nil {
		a.undo.Project = config.Name
	}
	return err
}

func (e *Engine) volumesOf(ctx context.Context, project string) (names []string, err error) {
	volumes, err := e.api.VolumeList(ctx, client.VolumeListOptions{Filters: labelled(projectLabel + "=" + project)})
	for _, v := range volumes.Items {
		names = append(names, v.Name)
	}
	return names, err
}
