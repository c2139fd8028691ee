package docker

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
)

// registerAndStartHelper describes a container to the fleet, and starts its helper. Other containers learn its addresses
// first, since that takes no time.
func (a *Adopted) registerAndStartHelper(ctx context.Context, c *adoptedContainer) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), actTimeout)
	defer cancel()
	host, err := a.engine.describeHost(ctx, c.name, a.lastSeenState(c))
	if err != nil {
		return err
	}
	if err := a.fleet.Set(host, nil); err != nil || a.image == "" {
		return err
	}
	with, _, err := a.engine.startHelper(ctx, a.helperOptions(c, host))
	if err != nil {
		return fmt.Errorf("the helper beside %s: %w", c.name, err)
	}
	return a.fleet.Set(host, with)
}

// helperOptions describes the helper of a container. It is in that container's network and among its
// processes, so it ends when the container does. It gets only the rights that the run needs.
func (a *Adopted) helperOptions(c *adoptedContainer, host fleet.Host) client.ContainerCreateOptions {
	beside := a.lastSeenState(c).HostConfig
	config := helperConfig(a.image, map[string]string{runLabel: a.name, hostLabel: c.name})
	place := &container.HostConfig{
		NetworkMode: container.NetworkMode("container:" + c.id), PidMode: container.PidMode("container:" + c.id),
		UsernsMode: beside.UsernsMode, AutoRemove: true,
	}
	if host.Shares != "" {
		place.NetworkMode = beside.NetworkMode
	} else if a.choice.Breaks {
		allowShaping(place)
	}
	if a.choice.ReadsFiles || host.Shares != "" {
		place.CapAdd = append(place.CapAdd, "SYS_PTRACE", "DAC_READ_SEARCH")
	}
	// The helper from before a restart may not have been removed yet.
	name := fmt.Sprintf("%s-%s-helper-%s", a.name, strings.TrimPrefix(a.lastSeenState(c).Name, "/"), strings.ToLower(rand.Text()[:4]))
	return client.ContainerCreateOptions{Name: name, Config: config, HostConfig: place}
}
