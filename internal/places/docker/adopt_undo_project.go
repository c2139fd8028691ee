package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/places/internal/compose"
)

// startRecord says what a run has started of a project. All is undone by id or by name, since the
// commands of Compose would also act on other files with the project's name.
type startRecord struct {
	Project string `json:"project"`
	// Stopped are the containers that were stopped before. Each group depends only on earlier ones.
	Stopped [][]string `json:"stopped,omitempty"`
	// Made are the containers that were created. It is nil while Compose may still create some.
	Made []string `json:"made,omitzero"`
	// Networks and Volumes are the names of the networks and volumes that the files define, and that did not exist.
	Networks []string `json:"networks,omitempty"`
	Volumes  []string `json:"volumes,omitempty"`
}

// noteStart records what there is of a project, before a plan is carried out.
func (u *undoFile) noteStart(ctx context.Context, e *Engine, p *project, plan startPlan, networks []network.Summary) error {
	volumes, err := e.api.VolumeList(ctx, client.VolumeListOptions{})
	if err != nil {
		return err
	}
	r := &startRecord{Project: p.Name}
	for _, service := range plan.start {
		depth := p.config.Depth(service)
		for _, c := range p.own[service] {
			for len(r.Stopped) <= depth {
				r.Stopped = append(r.Stopped, []string{})
			}
			if isStopped(c) {
				r.Stopped[depth] = append(r.Stopped[depth], c.ID)
			}
		}
	}
	for n := range maps.Values(p.config.Networks) {
		if !slices.ContainsFunc(networks, func(had network.Summary) bool { return had.Name == n.Name }) {
			r.Networks = append(r.Networks, n.Name)
		}
	}
	had := map[string]bool{}
	for _, v := range volumes.Items {
		had[v.Name] = true
		u.lastingVolumes = append(u.lastingVolumes, v.Name)
		if v.Labels[compose.ProjectLabel] == p.Name {
			u.Volumes = append(u.Volumes, v.Name)
		}
	}
	for v := range maps.Values(p.config.Volumes) {
		if !had[v.Name] {
			r.Volumes = append(r.Volumes, v.Name)
		}
		if len(v.Options) > 0 { // such as a folder of the machine, or NFS
			u.lastingVolumes = append(u.lastingVolumes, v.Name)
		}
	}
	for _, c := range p.everyone {
		if c.Labels[compose.ProjectLabel] == p.Name {
			u.Containers = append(u.Containers, c.ID)
		}
	}
	if plan.creates {
		u.Project = p.Name
	} else {
		r.Made = []string{}
	}
	u.Compose = p.given[0]
	u.Start = r
	return u.write()
}

// noteMade records the containers that a plan has created.
func (u *undoFile) noteMade(p *project, plan startPlan) error {
	u.Start.Made = []string{}
	for _, c := range p.containersOf(plan.start) {
		if !slices.Contains(u.Containers, c.ID) {
			u.Start.Made = append(u.Start.Made, c.ID)
		}
	}
	return u.write()
}

// wasStartedByRun reports whether the run has started a container that did not run.
func (u *undoFile) wasStartedByRun(id string) bool {
	return u.Start != nil && slices.Contains(slices.Concat(u.Start.Made, slices.Concat(u.Start.Stopped...)), id)
}

// endProject stops the containers that were started, and removes what was created.
func (u *undoFile) endProject(ctx context.Context, e *Engine) error {
	if u.Compose == "" {
		return nil
	}
	all, err := e.allContainers(ctx)
	if err != nil {
		return err
	}
	r := u.Start
	if u.StartedAll {
		if r, err = u.recordOfWholeProject(ctx, e, all); err != nil {
			return err
		}
	}
	if r == nil {
		return fmt.Errorf("%s is damaged: it does not say what was started", u.file.Name())
	}
	made := r.Made
	if made == nil {
		made = u.newAmong(all)
	}
	err = e.removeContainers(ctx, made)
	for _, group := range slices.Backward(r.Stopped) {
		err = errors.Join(err, forAll(group, func(id string) error {
			_, err := e.api.ContainerStop(ctx, id, client.ContainerStopOptions{})
			return err
		}))
	}
	if err != nil {
		return err
	}
	return e.removeUnused(ctx, r)
}

// fromFile reports whether a container is a service of the file that was started.
func (u *undoFile) fromFile(c container.Summary) bool {
	return !compose.OneOff(c.Labels) && compose.Origin(c.Labels).Reads(u.Compose)
}

// newAmong returns the containers that the file has got since the run began.
func (u *undoFile) newAmong(all []container.Summary) (ids []string) {
	for _, c := range all {
		if u.Project != "" && c.Labels[compose.ProjectLabel] == u.Project && u.fromFile(c) && !slices.Contains(u.Containers, c.ID) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// recordOfWholeProject returns the record of a run that started the whole project. With Project set it
// created all containers, and otherwise none.
func (u *undoFile) recordOfWholeProject(ctx context.Context, e *Engine, all []container.Summary) (*startRecord, error) {
	r := &startRecord{Project: u.Project}
	if u.Project == "" {
		usual, err := compose.Project{Files: []string{u.Compose}}.Resolve(ctx, nil)
		if err != nil {
			return nil, err
		}
		var ids []string
		for _, c := range all {
			if c.Labels[compose.ProjectLabel] == usual.Name && u.fromFile(c) {
				ids = append(ids, c.ID)
			}
		}
		r.Stopped = [][]string{ids}
		return r, nil
	}
	ours := labelled(compose.ProjectLabel + "=" + u.Project)
	networks, err := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: ours})
	if err != nil {
		return nil, err
	}
	for _, n := range networks.Items {
		r.Networks = append(r.Networks, n.Name)
	}
	volumes, err := e.api.VolumeList(ctx, client.VolumeListOptions{Filters: ours})
	for _, v := range volumes.Items {
		if !slices.Contains(u.Volumes, v.Name) {
			r.Volumes = append(r.Volumes, v.Name)
		}
	}
	return r, err
}

// removeUnused removes the project's networks and volumes that a record names, unless some container
// has begun to use them.
func (e *Engine) removeUnused(ctx context.Context, r *startRecord) error {
	all, err := e.allContainers(ctx)
	if err != nil {
		return err
	}
	networks := forAll(r.Networks, func(name string) error {
		// The engine would remove a network whose containers are stopped.
		if slices.ContainsFunc(all, func(c container.Summary) bool {
			return c.NetworkSettings != nil && c.NetworkSettings.Networks[name] != nil
		}) {
			return nil
		}
		n, err := e.api.NetworkInspect(ctx, name, client.NetworkInspectOptions{})
		if err == nil && n.Network.Labels[compose.ProjectLabel] == r.Project {
			_, err = e.api.NetworkRemove(ctx, n.Network.ID, client.NetworkRemoveOptions{})
		}
		return err
	})
	return errors.Join(networks, forAll(r.Volumes, func(name string) error {
		v, err := e.api.VolumeInspect(ctx, name, client.VolumeInspectOptions{})
		if err == nil && v.Volume.Labels[compose.ProjectLabel] == r.Project {
			_, err = e.api.VolumeRemove(ctx, name, client.VolumeRemoveOptions{})
		}
		if errdefs.IsConflict(err) {
			return nil
		}
		return err
	}))
}

// forAll does something to several things at once. It is no error if one is gone.
func forAll(names []string, do func(name string) error) error {
	return errors.Join(background.Map(names, func(name string) error { return ignoreGone(do(name)) })...)
}
