package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// DefaultImage is the image of the helpers beside a server whose own image has no shell.
const DefaultImage = "busybox:1.37"

// helperBase is the image of a helper's container, and the shell in it.
type helperBase struct{ image, shell string }

var shells = []string{"sh", "bash"}

// basesFor returns the bases to try beside a server. Its own image comes first, since that is on its machine
// already, and the cluster's policies allow it.
func (p *Pods) basesFor(ctx context.Context, in pod, server container) (all []helperBase) {
	p.mu.Lock()
	known, tried := p.bases[server.Image]
	p.mu.Unlock()
	if tried {
		return []helperBase{known}
	}
	for _, shell := range shells {
		if p.choice.HelperImage == "" || p.choice.HelperImage == server.Image {
			if _, err := p.kubectl.toolsOf(ctx, ephemeralContainer{Pod: in.Metadata.Name, Name: server.Name, Shell: shell}); err == nil {
				return []helperBase{{server.Image, shell}}
			}
		}
		all = append(all, helperBase{cmp.Or(p.choice.HelperImage, DefaultImage), shell})
	}
	return all
}

// ephemeralContainer is the container of a helper.
type ephemeralContainer struct {
	Pod   string `json:"pod"`
	Name  string `json:"name"`
	Shell string `json:"shell"`

	beside  string // the UID of the pod for a network helper, and the id of the server for a process helper
	command string // of the helper, once it was copied
}

// execArgs returns the arguments with which kubectl runs a script in the container.
func (c ephemeralContainer) execArgs(script string) []string {
	return []string{"exec", c.Pod, "--container=" + c.Name, "--stdin", "--", c.Shell, "-c", script}
}

// startHelper runs a helper in the pod of a node, and returns once it answers. It uses the container of an
// earlier one if that still runs.
func (p *Pods) startHelper(ctx context.Context, node string, server container, s ephemeralSpec) (*helper.Client, error) {
	c, err := p.containerFor(ctx, node, server, s)
	if err == nil && c.command == "" {
		if c.command, err = p.kubectl.uploadProgram(ctx, c); err == nil {
			err = p.recordHelper(c)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the helper in %s: %w", node, err)
	}
	return p.kubectl.openSession(ctx, c)
}

// containerFor returns a container that runs.
func (p *Pods) containerFor(ctx context.Context, node string, server container, s ephemeralSpec) (c ephemeralContainer, err error) {
	in := p.latestPod(node)
	beside := in.Metadata.UID
	if s.Target != "" {
		beside = in.statusOf(s.Target).ContainerID
	}
	for _, c := range p.recordedHelpers() {
		if c.beside == beside && in.statusOf(c.Name).State.Running != nil {
			return c, nil
		}
	}
	for _, b := range p.basesFor(ctx, in, server) {
		s = s.withBase(b)
		c = ephemeralContainer{Pod: in.Metadata.Name, Name: s.Name, Shell: b.shell, beside: beside}
		if err := p.recordHelper(c); err != nil {
			return c, err
		}
		if err := p.kubectl.addContainers(ctx, in, forReal, s); err != nil {
			return c, err
		}
		if err = p.awaitContainer(ctx, node, in, s); err == nil {
			p.mu.Lock()
			p.bases[server.Image] = b
			p.mu.Unlock()
		}
		if !errors.Is(err, errNoShell) {
			break
		}
	}
	return c, err
}

var errNoShell = errors.New("--helper-image names an image with sh, sleep, cat and chmod, such as " + DefaultImage)

// The reasons for which a container waits: while all is well, and for its image.
var (
	startReasons = []string{"", "ContainerCreating", "PodInitializing"}
	imageReasons = []string{"ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName", "RegistryUnavailable"}
)

func (p *Pods) awaitContainer(ctx context.Context, node string, in pod, s ephemeralSpec) (err error) {
	decided := pollUntil(ctx, startTimeout, func() bool {
		now := p.latestPod(node)
		switch state := now.statusOf(s.Name).State; {
		case now.Metadata.UID != in.Metadata.UID || now.isDeleted():
			err = errors.New("the pod was deleted")
		case state.Terminated != nil:
			err = fmt.Errorf("its image %s ended at once (%s); %w", s.Image, state.Terminated, errNoShell)
		case state.Waiting == nil || slices.Contains(startReasons, state.Waiting.Reason):
			return state.Running != nil
		case state.Waiting.Reason == "RunContainerError": // which may come before Terminated
			err = fmt.Errorf("its image %s cannot run (%s); %w", s.Image, state.Waiting.Message, errNoShell)
		case slices.Contains(imageReasons, state.Waiting.Reason):
			err = fmt.Errorf("its image %s is not available (%s: %s); --helper-image names one that the cluster can get, and that has a shell",
				s.Image, state.Waiting.Reason, state.Waiting.Message)
		default:
			err = fmt.Errorf("it cannot start (%s: %s)", state.Waiting.Reason, state.Waiting.Message)
		}
		return true
	})
	if !decided {
		return cmp.Or(context.Cause(ctx), fmt.Errorf("it did not start within %v; kubectl describe pod %s says why", startTimeout, in.Metadata.Name))
	}
	return err
}

func (t *termination) String() string {
	text := fmt.Sprint("exit status ", t.ExitCode)
	if t.Reason == outOfMemory {
		text += ", out of memory"
	}
	return strings.TrimSuffix(text+": "+t.Message, ": ")
}
