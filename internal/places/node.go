package places

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Command is what a node runs.
type Command struct {
	// Path is the program, Args are its arguments. In a container an empty Path means the
	// image's own program.
	Path string
	Args []string
	// Env are environment variables, NAME=value; nil means the caller's, or the image's.
	Env []string
	// Image is the image of a container; by default one that contains this program.
	Image string
	// Dir is the working directory of a process, by default the node's folder.
	Dir string
	// NotRoot is for a program that refuses to run as root: if this program is root, it
	// runs as the user nobody.
	NotRoot bool
	// Folders are parts of the node's folder that a container sees at other paths, by
	// these paths. By default it sees the whole folder, at Node.Home. Absolute paths are
	// folders of this machine.
	Folders map[string]string
	// At names the node whose network Place.Run uses for a container. By default the
	// container has no network.
	At string
	// Data is the folder that disk faults affect, as the node sees it. By default that is
	// all of the node's folder but its log.
	Data string
	// OwnClock is for a program that follows ClockVariable, and so needs no libfaketime.
	OwnClock bool
	// Terminal is as in local.Command. It is only for a process.
	Terminal bool
	// Hide is as in local.Command. It is only for a process.
	Hide func(text string) string
}

// contained returns the command in the form for a container.
func (c Command) contained(dir, log string) (docker.Command, error) {
	d := docker.Command{Image: c.Image, Args: c.Args, Env: c.Env, Log: log, Folders: map[string]string{}, At: c.At}
	if c.Path != "" {
		d.Entrypoint = []string{c.Path}
	}
	for path, part := range c.Folders {
		if !filepath.IsAbs(part) {
			part = filepath.Join(dir, part)
		}
		d.Folders[path] = part
	}
	if len(c.Folders) == 0 && dir != "" {
		d.Folders[docker.DataDir] = dir
	}
	if !c.NotRoot {
		return d, nil
	}
	uid, gid, err := local.Nobody()
	d.User = fmt.Sprintf("%d:%d", uid, gid)
	return d, err
}

// member is a node as its deployment runs it.
type member interface {
	systems.Member
	Terminate(context.Context) error
	Asleep() error
	Close() error
}

var (
	_ member = (*local.Member)(nil)
	_ member = (*docker.Member)(nil)
)

// Why a node does not answer, if this was caused on purpose, and how one ended by
// itself.
var (
	ErrStopped   = local.ErrStopped
	ErrPortTaken = local.ErrPortTaken
)

// DiedError reports a node that ended by itself.
type DiedError = local.DiedError

// Node is one node: it has its addresses from the start, and once it is installed, it
// can be started, killed and paused.
type Node struct {
	memberWithMachine
	Name string
	Dir  string // its folder on this machine
	Home string // the path of that folder as the node sees it
	Log  string // the file with its output

	place    *Place
	host     *docker.Host // for a container
	ip       netip.Addr   // in a Network, like starter
	starter  func(*exec.Cmd) error
	ports    []int
	command  Command
	hardware systems.Hardware // see Layout
	// dialled, if set before a node with systems.Dials is installed, is told about each
	// address that the node's processes connect or send a datagram to.
	dialled func(to netip.AddrPort)
}

// Install writes the node's folder, with files by their paths in it, and prepares the
// node to run a command there. The previous content of the folder is removed.
func (n *Node) Install(ctx context.Context, files map[string]string, c Command) (err error) {
	if err := errors.Join(os.RemoveAll(n.Dir), os.MkdirAll(n.Dir, 0o755)); err != nil {
		return err
	}
	if err := n.write(files); err != nil {
		return err
	}
	if err := n.replaceMachine(n.hardware, files, c); err != nil {
		return err
	}
	if n.command = c; n.host == nil {
		process, err := n.process()
		n.member = &local.Member{Name: n.Name, Command: process}
		return err
	}
	contained, err := n.container(ctx)
	if err != nil {
		return err
	}
	m, err := n.host.Member(ctx, contained)
	if err == nil {
		n.member = m
	}
	return err
}

// process and container return the node's command in the form for each.
func (n *Node) process() (local.Command, error) {
	c := n.command
	return n.machine.wrapProcessCommand(local.Command{
		Path: c.Path, Args: c.Args, Env: c.Env, Dir: cmp.Or(c.Dir, n.Dir), Log: n.Log, NotRoot: c.NotRoot, Starter: n.starter, Terminal: c.Terminal, Hide: c.Hide,
	})
}

func (n *Node) container(ctx context.Context) (docker.Command, error) {
	c := n.command
	if c.Image == "" {
		c.Image = n.place.space.OwnImage()
	}
	contained, err := c.contained(n.Dir, n.Log)
	if err != nil {
		return contained, err
	}
	return n.machine.wrapContainerCommand(ctx, contained)
}

// write writes files by their paths in the node's folder.
func (n *Node) write(files map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(n.Dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		err := os.WriteFile(path, []byte(files[name]), 0o644)
		if errors.Is(err, syscall.ENOSPC) {
			err = fmt.Errorf("the disk is full; free some space or choose another folder: %w", err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Listen returns the host:port at which the node has to listen, for one of its ports.
func (n *Node) Listen(port int) string {
	if n.host != nil {
		return address("0.0.0.0", n.ports[port])
	}
	return n.Inside(port)
}

// Inside returns where the other nodes of the place reach that port, bypassing any
// proxy.
func (n *Node) Inside(port int) string {
	if n.host != nil {
		return address(n.host.Address(), n.ports[port])
	}
	if n.ip.IsValid() {
		return address(n.ip.String(), n.ports[port])
	}
	return address(loopback, n.ports[port])
}

// Client returns where this program reaches the node's first port. This does not use
// any link.
func (n *Node) Client() string {
	if n.host != nil {
		return n.host.ClientAddr()
	}
	return n.Inside(0)
}

const loopback = "127.0.0.1"

func address(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
