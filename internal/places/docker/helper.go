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

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// helperConfig returns the configuration of a container that runs the helper. Its input ends with
// the first connection to it, and the helper ends with its input: none outlives its run.
func helperConfig(image string, labels map[string]string) *container.Config {
	return &container.Config{
		Image: image, Cmd: []string{helper.Flag}, Labels: labels,
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true,
	}
}

// allowShaping gives a helper what it needs for faults of links.
func allowShaping(place *container.HostConfig) {
	const tun = "/dev/net/tun"
	place.CapAdd = append(place.CapAdd, "NET_ADMIN", "NET_RAW")
	place.Devices = []container.DeviceMapping{{PathOnHost: tun, PathInContainer: tun, CgroupPermissions: "rw"}}
}

// startHelper runs a helper, and returns once it answers. It also returns the id of its container, if
// that was created.
func (e *Engine) startHelper(ctx context.Context, o client.ContainerCreateOptions) (_ *helper.Client, id string, err error) {
	o.HostConfig.CapDrop = []string{"ALL"}
	o.HostConfig.LogConfig = container.LogConfig{Type: "none"} // its output is what clients receive
	made, err := e.api.ContainerCreate(ctx, o)
	if errdefs.IsNotFound(err) { // stalemate clean may remove the image while no container has it
		if _, err = e.OwnImage(ctx); err == nil {
			made, err = e.api.ContainerCreate(ctx, o)
		}
	}
	if err != nil {
		return nil, "", err
	}
	attached, err := e.api.ContainerAttach(ctx, made.ID, client.ContainerAttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true})
	if err != nil {
		return nil, made.ID, err
	}
	streams := newHelperStreams(attached.HijackedResponse)
	if _, err := e.api.ContainerStart(ctx, made.ID, client.ContainerStartOptions{}); err != nil {
		return nil, made.ID, errors.Join(err, streams.Close())
	}
	c, err := helper.NewClient(streams)
	if err != nil {
		return nil, made.ID, errors.Join(err, streams.Close())
	}
	if _, err := c.Count(ctx); err != nil {
		c.Close()
		if said := streams.firstErrorLine(); said != "" {
			err = fmt.Errorf("%w: %s", err, said)
		}
		return nil, made.ID, err
	}
	return c, made.ID, nil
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

// firstErrorLine returns the first line of the helper's error output, after Close.
func (s *helperStreams) firstErrorLine() string {
	s.copying.Wait()
	line, _, _ := strings.Cut(strings.TrimSpace(s.stderr.String()), "\n")
	return line
}
