package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/places/internal/fleet"
	"github.com/stalemate-io/stalemate/places/internal/helper"
)

// tunDevice is what a helper needs to shape links.
const tunDevice = "/dev/net/tun"

// attend describes a container to the fleet, and starts its helper. Other containers learn its addresses
// first, since that takes no time.
func (a *Adopted) attend(ctx context.Context, c *adoptee) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), actTimeout)
	defer cancel()
	host, err := a.engine.describe(ctx, c.name, a.state(c))
	if err != nil {
		return err
	}
	if err := a.fleet.Set(host, nil); err != nil || a.image == "" {
		return err
	}
	with, err := a.engine.startHelper(ctx, a.helperOptions(c, host))
	if err != nil {
		return fmt.Errorf("the helper beside %s: %w", c.name, err)
	}
	return a.fleet.Set(host, with)
}

// helperOptions describes the helper of a container. It is in that container's network and among its
// processes, so it ends when the container does. It gets only the rights that the run needs.
func (a *Adopted) helperOptions(c *adoptee, host fleet.Host) client.ContainerCreateOptions {
	beside := a.state(c).HostConfig
	config := routesConfig(a.image, map[string]string{runLabel: a.name, hostLabel: c.name})
	config.Cmd = []string{helper.Flag}
	place := &container.HostConfig{
		NetworkMode: container.NetworkMode("container:" + c.id), PidMode: container.PidMode("container:" + c.id),
		UsernsMode: beside.UsernsMode, CapDrop: []string{"ALL"}, AutoRemove: true,
		LogConfig: container.LogConfig{Type: "none"}, // its output is what the clients receive
	}
	if host.Shares != "" {
		place.NetworkMode = beside.NetworkMode
	} else if a.choice.Breaks {
		place.CapAdd = []string{"NET_ADMIN", "NET_RAW"}
		place.Devices = []container.DeviceMapping{{PathOnHost: tunDevice, PathInContainer: tunDevice, CgroupPermissions: "rw"}}
	}
	if a.choice.ReadsFiles || host.Shares != "" {
		place.CapAdd = append(place.CapAdd, "SYS_PTRACE", "DAC_READ_SEARCH")
	}
	return client.ContainerCreateOptions{Config: config, HostConfig: place}
}

// startHelper runs a helper, and returns once it answers.
func (e *Engine) startHelper(ctx context.Context, o client.ContainerCreateOptions) (*helper.Client, error) {
	id, attached, err := createAttached(ctx, e.api, o)
	if err != nil {
		return nil, err
	}
	streams := newHelperStreams(attached)
	if _, err := e.api.ContainerStart(ctx, id, client.ContainerStartOptions{}); err != nil {
		return nil, errors.Join(err, streams.Close())
	}
	c, err := helper.NewClient(streams)
	if err != nil {
		return nil, errors.Join(err, streams.Close())
	}
	if _, err := c.Look(ctx, false); err != nil {
		c.Close()
		if said := streams.complaint(); said != "" {
			err = fmt.Errorf("%w: %s", err, said)
		}
		return nil, err
	}
	return c, nil
}

// helperStreams are the input and output of a helper.
type helperStreams struct {
	*io.PipeReader
	conn    net.Conn
	copying sync.WaitGroup
	stderr  bytes.Buffer
}

func newHelperStreams(attached client.HijackedResponse) *helperStreams {
	out, in := io.Pipe()
	s := &helperStreams{PipeReader: out, conn: attached.Conn}
	s.copying.Go(func() {
		_, err := stdcopy.StdCopy(in, &s.stderr, attached.Reader)
		in.CloseWithError(err)
	})
	return s
}

func (s *helperStreams) Write(b []byte) (int, error) { return s.conn.Write(b) }

func (s *helperStreams) Close() error { return errors.Join(s.conn.Close(), s.PipeReader.Close()) }

// complaint returns the first line of the helper's error output, after Close.
func (s *helperStreams) complaint() string {
	s.copying.Wait()
	line, _, _ := strings.Cut(strings.TrimSpace(s.stderr.String()), "\n")
	return line
}
