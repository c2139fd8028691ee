package docker

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// Locate returns the file of each name in an image, by name, without running the image. A name
// is an absolute path, or a program in the image's PATH. Links are followed, and what the image
// lacks is left out.
func (s *Space) Locate(ctx context.Context, image string, names ...string) (files map[string]string, err error) {
	ctx, cancel := context.WithTimeout(ctx, actTimeout)
	defer cancel()
	api := s.engine.api
	made, err := api.ContainerCreate(ctx, client.ContainerCreateOptions{
		Config:     &container.Config{Image: image, Entrypoint: []string{"/never-started"}, Labels: s.labels()},
		HostConfig: &container.HostConfig{NetworkMode: "none"},
	})
	if err != nil {
		return nil, fmt.Errorf("looking into the image %s: %w", image, err)
	}
	defer func() { err = errors.Join(err, s.engine.discard(ctx, made.ID)) }()
	c, err := api.ContainerInspect(ctx, made.ID, client.ContainerInspectOptions{})
	if err != nil {
		return nil, fmt.Errorf("looking into the image %s: %w", image, err)
	}
	files = map[string]string{}
	for _, name := range names {
		for _, file := range candidatePaths(name, c.Container.Config.Env) {
			found, err := api.ContainerStatPath(ctx, made.ID, client.ContainerStatPathOptions{Path: file})
			if errdefs.IsNotFound(err) {
				continue
			}
			if err != nil {
				return nil, fmt.Errorf("looking for %s in the image %s: %w", file, image, err)
			}
			files[name] = file
			if found.Stat.LinkTarget != "" {
				files[name] = found.Stat.LinkTarget
			}
			break
		}
	}
	return files, nil
}

// candidatePaths returns where a name may be in a container with an environment.
func candidatePaths(name string, env []string) (files []string) {
	if path.IsAbs(name) {
		return []string{name}
	}
	for _, variable := range env {
		if dirs, ok := strings.CutPrefix(variable, "PATH="); ok {
			for dir := range strings.SplitSeq(dirs, ":") {
				files = append(files, path.Join("/", dir, name))
			}
		}
	}
	return files
}
