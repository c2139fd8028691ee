package places

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/internal/disk"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// A node reaches its disk and its clock through one folder.
const (
	controlDir       = ".machine"           // in the node's folder
	controlInherited = "/proc/self/fd/3"    // for a process, whose user may not be allowed the path
	controlMounted   = "/stalemate-machine" // for a container
)

// machine is the disk and the clock of a node. A nil machine changes no command.
type machine struct {
	node  *Node
	has   systems.Hardware
	files map[string]string // that the node was installed with
	data  string            // see Command.Data
	dir   string            // the same on this machine; empty unless it is in the node's folder or beside it
	disk  *disk.Disk        // nil without systems.Disks and systems.Dials
	setup disk.Config
	clock nodeClock
}

func (m *machine) MachineAbilities() systems.MachineAbilities {
	return systems.MachineAbilities{
		AwaitTear:   m.AwaitTear,
		LosePower:   m.LosePower,
		AwaitFileOp: m.AwaitFileOp,

		ObserveFileOps: m.ObserveFileOps,
		CopyDisk:       m.CopyDisk,
		RestoreDisk:    m.RestoreDisk,
	}
}

// Machine returns the disk and clock of a node that has some systems.Hardware, or nil.
func (g *Group) Machine(node string) systems.Machine {
	if n := g.groupOf(node).Members[node]; n != nil && n.machine != nil && n.machine.has != systems.Dials {
		return n.machine
	}
	return nil
}

// replaceMachine gives a node a new machine. One that had a machine keeps its kind of hardware.
func (n *Node) replaceMachine(has systems.Hardware, files map[string]string, c Command) error {
	if n.machine != nil {
		has |= n.machine.has
		n.machine.close()
	}
	if has&systems.Dials != 0 && (n.dialled == nil || n.host != nil || !canFilter()) {
		has &^= systems.Dials
	}
	has &^= systems.Membership // which only concerns the system's own configuration
	n.machine = nil
	if has == 0 {
		return nil
	}
	m := &machine{node: n, has: has, files: files, data: cmp.Or(c.Data, n.Home)}
	m.clock.own, m.clock.file = c.OwnClock, filepath.Join(m.controlPath(), clockFile)
	if n.host == nil && filepath.Dir(m.data) == filepath.Dir(n.Dir) {
		m.dir = m.data
	} else if part, inside := strings.CutPrefix(m.data, n.Home); inside {
		m.dir = filepath.Join(n.Dir, cmp.Or(c.Folders[m.data], part))
	}
	n.machine = m
	if err := errors.Join(os.MkdirAll(m.controlPath(), 0o755), os.Chmod(m.controlPath(), 0o755), m.clock.write()); err != nil || has&(systems.Disks|systems.Dials) == 0 {
		return err
	}
	config := disk.Config{Control: m.controlPath(), Owner: -1, Folders: []string{m.data}, Names: has&systems.Folders != 0}
	var err error
	if c.NotRoot {
		config.Owner, _, err = local.Nobody()
	}
	if n.host == nil {
		config.Folders[0], config.Log = resolveSymlinks(m.data), resolveSymlinks(n.Log)
	} else if c.Data == "" && len(c.Folders) > 0 {
		config.Folders = slices.Collect(maps.Keys(c.Folders))
	}
	if has&systems.Disks == 0 {
		config.Folders = nil
	}
	if has&systems.Dials != 0 {
		config.Dialled = n.dialled
	}
	m.disk, m.setup = disk.New(config), config
	return err
}

// canFilter reports whether the calls of processes can be watched on this machine.
var canFilter = sync.OnceValue(func() bool { return disk.Find(context.Background()) == nil })

// dialsWatched reports whether dialled has been told all that the node has dialled so far.
func (n *Node) dialsWatched() bool { return n.machine.hasDiskFilter() && n.machine.disk.SeesDials() }

// resolveSymlinks returns the path that the kernel will report for a file, which need not exist yet.
func resolveSymlinks(path string) string {
	path, _ = filepath.Abs(path)
	if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		return filepath.Join(dir, filepath.Base(path))
	}
	return path
}

func (m *machine) controlPath() string { return filepath.Join(m.node.Dir, controlDir) }

// wrapProcessCommand returns a command that runs c on the machine.
func (m *machine) wrapProcessCommand(c local.Command) (_ local.Command, err error) {
	if m == nil {
		return c, nil
	}
	c.Inherit = m.controlPath()
	if m.has&systems.Clocks != 0 {
		c, err = m.clock.wrapCommand(c)
	}
	if m.disk != nil {
		c.Path, c.Args = "/proc/self/exe", slices.Concat(m.setup.Wrap(controlInherited), []string{c.Path}, c.Args)
	}
	return c, err
}

// wrapContainerCommand does the same for a container.
func (m *machine) wrapContainerCommand(ctx context.Context, c docker.Command) (docker.Command, error) {
	if m == nil {
		return c, nil
	}
	c.Folders[controlMounted] = resolveSymlinks(m.controlPath())
	if m.has&systems.Clocks != 0 && m.clock.own {
		c.Env = append(slices.Clone(c.Env), ClockVariable+"="+controlMounted+"/"+clockFile)
	}
	if m.disk == nil {
		return c, nil
	}
	return m.node.place.space.Engine().Through(ctx, m.setup.Wrap(controlMounted), c)
}

func (m *machine) hasDiskFilter() bool { return m != nil && m.disk != nil }

func (m *machine) hasDisk() bool { return m.hasDiskFilter() && m.has&systems.Disks != 0 }

func (m *machine) close() {
	if m.hasDiskFilter() {
		m.disk.Close()
	}
}

// memberWithMachine is a node's process or container, with its machine.
type memberWithMachine struct {
	member
	machine *machine // nil unless it has some systems.Hardware
}

// Start runs the node's command. It fails if the node is running.
func (n memberWithMachine) Start() error {
	if n.machine.hasDiskFilter() {
		return n.machine.disk.Start(n.member.Start, n.member.Died)
	}
	return n.member.Start()
}

// Died returns how the node ended by itself, as a *DiedError, or nil if it did not.
func (n memberWithMachine) Died() error {
	err := n.member.Died()
	if err != nil && n.machine.hasDisk() && n.machine.disk.Erred() {
		return nil
	}
	return err
}

// Close kills the node, even if it is paused. It is safe to call twice.
func (n memberWithMachine) Close() error {
	defer n.machine.close()
	return n.member.Close()
}

var errNoDisk = errors.New("the node was started without a disk that can fail")

func (m *machine) DiskUsed() bool { return m.hasDisk() && m.disk.Used() }

func (m *machine) BreakDisk(f systems.DiskFault) (hits func() int, heal func(), err error) {
	if !m.hasDisk() {
		return nil, nil, errNoDisk
	}
	hits, heal = m.disk.Break(f)
	return hits, heal, nil
}

func (m *machine) AwaitSync(ctx context.Context, pattern string, n int) (func(), error) {
	if !m.hasDisk() {
		return nil, errNoDisk
	}
	return m.disk.AwaitSync(ctx, pattern, n)
}

func (m *machine) AwaitFileOp(ctx context.Context, matches func(op, previous systems.FileOp) bool) (func(), error) {
	if !m.hasDisk() {
		return nil, errNoDisk
	}
	return m.disk.AwaitFileOp(ctx, matches)
}

func (m *machine) Flush() {
	if m.hasDisk() {
		m.disk.Flush()
	}
}

func (m *machine) DropUnsynced(ctx context.Context) error {
	_, err := m.LosePower(ctx, systems.PowerCut{})
	return err
}

func (m *machine) AwaitTear(ctx context.Context) (func(), error) {
	if !m.hasDisk() {
		return nil, errNoDisk
	}
	return m.disk.AwaitTear(ctx)
}

func (m *machine) LosePower(ctx context.Context, how systems.PowerCut) (histories.DiskLoss, error) {
	if !m.hasDisk() {
		return histories.DiskLoss{}, errNoDisk
	}
	loss, err := m.disk.LosePower(ctx, how)
	if err != nil {
		return histories.DiskLoss{}, err
	}
	loss.Node = m.node.Name
	return loss, nil
}

// FormerPrefix begins the names of the folders, in a node's folder, with the data that the node has
// lost. They are kept since they show what was committed.
const FormerPrefix = "former-"

func (m *machine) Wipe() error {
	if m.dir == "" || m.node.Asleep() != ErrStopped {
		return fmt.Errorf("%s cannot be wiped: it runs, or has its data outside of its folder", m.node.Name)
	}
	m.Flush()
	entries, err := os.ReadDir(m.dir)
	if err != nil {
		return err
	}
	former, err := os.MkdirTemp(m.node.Dir, FormerPrefix)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if path := filepath.Join(m.dir, e.Name()); !m.isOurs(path) {
			err = errors.Join(err, os.Rename(path, filepath.Join(former, e.Name())))
		}
	}
	return errors.Join(err, os.Chmod(former, 0o755), m.node.write(m.files))
}

// isOurs reports whether a file or folder belongs to stalemate, and so is no part of the node's data.
func (m *machine) isOurs(path string) bool {
	isFormerData := filepath.Dir(path) == m.node.Dir && strings.HasPrefix(filepath.Base(path), FormerPrefix)
	return path == m.node.Log || path == m.controlPath() || isFormerData
}
