package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// Run runs a command in a new container until it ends, and returns its standard output. The
// command's Log is ignored. It fails if the command does, and the error contains the
// command's error output.
func (s *Space) Run(ctx context.Context, c Command) (out []byte, err error) {
	api, network := s.engine.api, container.NetworkMode("none")
	if c.At != "" {
		h, err := s.host(c.At)
		if err != nil {
			return nil, err
		}
		network = container.NetworkMode("container:" + h.id)
	}
	made, err := api.ContainerCreate(ctx, client.ContainerCreateOptions{
		Config: c.config(s),
		HostConfig: &container.HostConfig{
			NetworkMode: network, UsernsMode: s.engine.userns, Mounts: c.mounts(), SecurityOpt: []string{"label=disable"},
		},
	})
	if err != nil {
		return nil, fmt.Errorf("a container of %s: %w", c.Image, c.explainMounts(err))
	}
	defer func() { err = errors.Join(err, s.engine.discard(ctx, made.ID)) }()
	ended := api.ContainerWait(ctx, made.ID, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	if _, err := api.ContainerStart(ctx, made.ID, client.ContainerStartOptions{}); err != nil {
		return nil, fmt.Errorf("a container of %s: %w", c.Image, err)
	}
	var status int64
	select {
	case r := <-ended.Result:
		status = r.StatusCode
	case err := <-ended.Error:
		return nil, fmt.Errorf("a container of %s: %w", c.Image, err)
	}
	var stdout, stderr bytes.Buffer
	if err := s.engine.copyLogs(ctx, made.ID, false, client.ContainerLogsOptions{}, &stdout, &stderr); err != nil {
		return nil, err
	}
	if status != 0 {
		return nil, fmt.Errorf("a container of %s: exit status %d: %s", c.Image, status, strings.TrimSpace(stderr.String()))
	}
	return stdout.Bytes(), nil
}

// discard removes a container and its volumes, even if ctx is over.
func (e *Engine) discard(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), actTimeout)
	defer cancel()
	return e.removeContainers(ctx, []string{id})
}
