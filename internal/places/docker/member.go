package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

// Command describes what a container runs.
type Command struct {
	// Image is the container's image. Entrypoint is the program, nil for the image's own;
	// Args are its arguments, nil for the image's own.
	Image      string
	Entrypoint []string
	Args       []string
	// Env are environment variables, NAME=value.
	Env []string
	// Folders are folders of this machine by their paths in the container. The program
	// then runs as this user, whatever user the image names, and starts in DataDir.
	Folders map[string]string
	// User is the user who runs it instead, UID:GID.
	User string
	// At names the node whose network Run uses; empty for no network.
	At string
	// Log is the file to which the output is appended.
	Log string
}

// DataDir is where a container has its own folder, if it has one.
const DataDir = "/data"

func (c *Command) config(s *Space) *container.Config {
	config := &container.Config{Image: c.Image, Entrypoint: c.Entrypoint, Cmd: c.Args, Env: c.Env, Labels: s.labels()}
	if len(c.Folders) > 0 {
		config.User, config.WorkingDir = cmp.Or(c.User, s.engine.user), DataDir
	}
	return config
}

func (c *Command) mounts() (all []mount.Mount) {
	for path, folder := range c.Folders {
		all = append(all, mount.Mount{Type: mount.TypeBind, Source: folder, Target: path, ReadOnly: strings.HasPrefix(path, ownRoot+"/")})
	}
	return all
}

// explainMounts adds advice to an engine's refusal of a container, which may be about its folders.
func (c Command) explainMounts(err error) error {
	if len(c.Folders) == 0 || !errdefs.IsInvalidArgument(err) {
		return err
	}
	return fmt.Errorf("%w; an engine in a virtual machine sees only shared folders, so keep --store and TMPDIR in one, such as your home folder", err)
}

// Member is one node of a cluster: a container in the network namespace of its host.
// It keeps its files when it is killed. Its methods may be called from any goroutine.
type Member struct {
	host    *Host
	command Command
	id      string
	output  *logCopier

	mu     sync.Mutex
	exit   *exit // from the last start, unless the node was killed; otherwise nil
	paused bool

	once   sync.Once
	closed error
}

// exit is how a container ended.
type exit struct {
	done   chan struct{}
	cancel context.CancelFunc
	status int64 // valid once done is closed
	err    error
	// isExpected is set if the node was asked to shut down. Member.mu guards it.
	isExpected bool
}

// Member creates the container of a host's node without starting it.
func (h *Host) Member(ctx context.Context, c Command) (*Member, error) {
	m := &Member{host: h}
	if err := m.create(ctx, c); err != nil {
		return nil, err
	}
	h.space.mu.Lock()
	defer h.space.mu.Unlock()
	h.space.members = append(h.space.members, m)
	return m, nil
}

// Replace gives a node that does not run a new container. Its folders and its log stay.
func (m *Member) Replace(ctx context.Context, c Command) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.collect(ctx); err != nil {
		return err
	}
	if _, err := m.host.space.engine.api.ContainerRemove(ctx, m.id, client.ContainerRemoveOptions{RemoveVolumes: true}); err != nil {
		return fmt.Errorf("the container of %s: %w", m.host.node, err)
	}
	return m.create(ctx, c)
}

func (m *Member) create(ctx context.Context, c Command) error {
	ctx, cancel := context.WithTimeout(ctx, actTimeout)
	defer cancel()
	h := m.host
	s, api := h.space, h.space.engine.api
	place := &container.HostConfig{
		NetworkMode: container.NetworkMode("container:" + h.id),
		// The host's program is the first process of the namespace. When it ends, the kernel
		// ends all others: no node outlives its run.
		PidMode:    container.PidMode("container:" + h.id),
		UsernsMode: s.engine.userns,
		Mounts:     c.mounts(),
		// Otherwise SELinux, where it is enabled, would deny the node access to its folder.
		SecurityOpt: []string{"label=disable"},
	}
	made, err := api.ContainerCreate(ctx, client.ContainerCreateOptions{Name: s.name + "-" + h.node, Config: c.config(s), HostConfig: place})
	if err != nil {
		return fmt.Errorf("the container of %s: %w", h.node, c.explainMounts(err))
	}
	m.id, m.command = made.ID, c
	m.output, err = s.engine.followOutput(m.id, false, time.Time{}, c.Log, nil, nil)
	return err
}

// Start starts the container. It fails if it is already running.
func (m *Member) Start() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.alive() {
		return fmt.Errorf("%s is already running", m.host.node)
	}
	waiting, stop := context.WithCancel(context.Background())
	api := m.host.space.engine.api
	wait := api.ContainerWait(waiting, m.id, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	ctx, cancel := context.WithTimeout(waiting, actTimeout)
	defer cancel()
	if _, err := api.ContainerStart(ctx, m.id, client.ContainerStartOptions{}); err != nil {
		stop()
		return fmt.Errorf("starting %s: %w", m.host.node, err)
	}
	e := &exit{done: make(chan struct{}), cancel: stop}
	go func() {
		defer close(e.done)
		defer stop()
		select {
		case r := <-wait.Result:
			e.status = r.StatusCode
		case e.err = <-wait.Error:
		}
	}()
	m.exit, m.paused = e, false
	return nil
}

// alive must be called with mu held.
func (m *Member) alive() bool {
	if m.exit == nil {
		return false
	}
	select {
	case <-m.exit.done:
		return false
	default:
		return true
	}
}

// Kill ends the node as kill -9 does, even if it is paused. It fails if the node is not running.
func (m *Member) Kill(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.signal(ctx, "KILL"); err != nil {
		return err
	}
	select {
	case <-m.exit.done:
	case <-ctx.Done():
		return fmt.Errorf("%s did not end: %w", m.host.node, context.Cause(ctx))
	}
	m.exit, m.paused = nil, false
	return nil
}

// Terminate sends the node the stop signal of its image, by default SIGTERM, and kills it if ctx is over before
// it has exited. It fails if the node is not running. Clients may use the node meanwhile, so it waits without the lock.
func (m *Member) Terminate(ctx context.Context) error {
	acting, cancel := context.WithTimeout(context.WithoutCancel(ctx), actTimeout)
	defer cancel()
	exit, err := m.beginShutdown(acting)
	if err != nil {
		return err
	}
	select {
	case <-exit.done:
		return nil
	case <-ctx.Done():
	}
	killing, cancel := context.WithTimeout(context.WithoutCancel(ctx), actTimeout)
	defer cancel()
	err = m.Kill(killing)
	if err == nil {
		return nil
	}
	select { // the engine refuses to kill a container that has just exited
	case <-exit.done:
		return nil
	case <-killing.Done():
		return err
	}
}

// beginShutdown sends the stop signal, and returns the exit to wait for.
func (m *Member) beginShutdown(ctx context.Context) (*exit, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	c, err := m.host.space.engine.inspectContainer(ctx, m.id)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.host.node, err)
	}
	if err := m.signal(ctx, cmp.Or(c.Config.StopSignal, "TERM")); err != nil {
		return nil, err
	}
	m.exit.isExpected = true
	if m.paused { // only KILL reaches a stopped process
		if err := m.host.setPaused(ctx, false); err != nil {
			return nil, err
		}
		m.paused = false
	}
	return m.exit, nil
}

// signal must be called with mu held.
func (m *Member) signal(ctx context.Context, signal string) error {
	if !m.alive() {
		return local.NotRunning(m.host.node, m.died())
	}
	if _, err := m.host.space.engine.api.ContainerKill(ctx, m.id, client.ContainerKillOptions{Signal: signal}); err != nil {
		return fmt.Errorf("%s: %w", m.host.node, err)
	}
	return nil
}

// Pause stops the node's execution until Resume; its connections stay open. It uses
// signals: the engine's own pause freezes a control group, whose processes cannot be
// killed while they are frozen, so they would outlive a run that is killed.
func (m *Member) Pause() error { return m.setPaused(true) }

// Resume continues a paused node. Resuming a node that is not paused is no error.
func (m *Member) Resume() error { return m.setPaused(false) }

func (m *Member) setPaused(paused bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.alive() {
		return local.NotRunning(m.host.node, m.died())
	}
	ctx, cancel := context.WithTimeout(context.Background(), actTimeout)
	defer cancel()
	if err := m.host.setPaused(ctx, paused); err != nil {
		return err
	}
	m.paused = paused
	return nil
}

// Asleep returns why the node cannot answer, if this was caused on purpose:
// local.ErrPaused or local.ErrStopped, else nil.
func (m *Member) Asleep() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case !m.alive():
		return local.ErrStopped
	case m.paused:
		return local.ErrPaused
	}
	return nil
}

// Died returns how the node ended by itself, as a *local.DiedError, or nil if it did
// not.
func (m *Member) Died() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.died()
}

// died must be called with mu held.
func (m *Member) died() error {
	if m.exit == nil || m.exit.isExpected || m.alive() {
		return nil
	}
	how := m.exit.err
	if how == nil {
		how = fmt.Errorf("exit status %d", m.exit.status)
	}
	ctx, cancel := context.WithTimeout(context.Background(), answerTimeout)
	defer cancel()
	var tail strings.Builder
	engine := m.host.space.engine
	if err := engine.copyLogs(ctx, m.id, false, client.ContainerLogsOptions{Tail: strconv.Itoa(crash.TailLines)}, &tail, &tail); err != nil {
		fmt.Fprintf(&tail, "(its log cannot be read: %v)", err)
	}
	died := &local.DiedError{Node: m.host.node, Exit: how, Log: m.command.Log, Tail: strings.TrimRight(tail.String(), "\n")}
	if now, err := engine.inspectContainer(ctx, m.id); err == nil {
		died.Line = crash.Line(engine.printed(ctx, m.id, false, now.State.StartedAt, ""), int(m.exit.status))
	}
	return died
}

// printed returns the end of what a container printed between two times of the engine, or "" if
// that cannot be read. until may be empty.
func (e *Engine) printed(ctx context.Context, id string, tty bool, since, until string) string {
	var all strings.Builder
	_ = e.copyLogs(ctx, id, tty, client.ContainerLogsOptions{Since: since, Until: until}, &all, &all)
	return all.String()[max(0, all.Len()-crash.Bytes):]
}

// copyLogs copies the part of a container's output that the options choose. A terminal has only stdout.
func (e *Engine) copyLogs(ctx context.Context, id string, tty bool, o client.ContainerLogsOptions, stdout, stderr io.Writer) error {
	o.ShowStdout = true
	o.ShowStderr = true
	r, err := e.api.ContainerLogs(ctx, id, o)
	if err != nil {
		return err
	}
	defer r.Close()
	if tty {
		_, err = io.Copy(stdout, r)
	} else {
		_, err = stdcopy.StdCopy(stdout, stderr, r)
	}
	return err
}

// collect completes the node's log file.
func (m *Member) collect(ctx context.Context) error {
	followed := m.output
	if followed == nil {
		return nil
	}
	m.output = nil
	return followed.Close(ctx)
}

// Close kills the node, even if it is paused, and writes its log. Its container stays
// until its space is closed. It is safe to call twice.
func (m *Member) Close() error {
	m.once.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), actTimeout)
		defer cancel()
		if m.Asleep() != local.ErrStopped {
			m.closed = m.Kill(ctx)
		}
		m.closed = errors.Join(m.closed, m.collect(ctx))
	})
	return m.closed
}

// abandon ends the wait for the container's end.
func (m *Member) abandon() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.exit != nil {
		m.exit.cancel()
	}
	if m.output != nil {
		m.output.stop()
	}
}
