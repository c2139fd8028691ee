package docker

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/places/local"
)

// UndoFile is the file in which Adopted notes what it has done to the containers. It is locked while
// they are in use, and removed once they are as they were found.
const UndoFile = "to-restore.jsonl"

// undoFile has a line for each state. The last whole one counts.
type undoFile struct {
	Engine string `json:"engine"`
	// Broken are the ids of containers that may be paused or killed.
	Broken []string `json:"broken,omitempty"`
	// Compose is the file of a project that was started. If its containers were created too,
	// Project is its name, and Containers and Volumes are those that it had before.
	Compose    string   `json:"compose,omitempty"`
	Project    string   `json:"project,omitempty"`
	Containers []string `json:"containers,omitempty"`
	Volumes    []string `json:"volumes,omitempty"`

	mu   sync.Mutex
	file *os.File
}

func newUndoFile(dir, engine string) (*undoFile, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	f, err := os.Create(filepath.Join(dir, UndoFile))
	if err != nil {
		return nil, err
	}
	u := &undoFile{Engine: engine, file: f}
	if _, err = local.Lock(f); err == nil {
		err = u.write()
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return u, nil
}

func (u *undoFile) write() error { return json.NewEncoder(u.file).Encode(u) }

// note records whether a container may be broken.
func (u *undoFile) note(id string, broken bool) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.Broken = slices.DeleteFunc(u.Broken, func(other string) bool { return other == id })
	if broken {
		u.Broken = append(u.Broken, id)
	}
	return u.write()
}

// restore undoes what the file notes, and closes it. running, if not nil, is called while all
// containers run.
func (u *undoFile) restore(ctx context.Context, e *Engine, running func() error) (err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	defer u.file.Close()
	for _, id := range u.Broken {
		_, failed := e.revive(ctx, id)
		err = errors.Join(err, ignoreGone(failed))
	}
	var tidied error
	if running != nil {
		tidied = running()
	}
	if err = errors.Join(err, u.endProject(ctx, e)); err != nil {
		return fmt.Errorf("the containers are not as they were found; stalemate clean tries again: %w", errors.Join(err, tidied))
	}
	return errors.Join(tidied, u.file.Close(), os.Remove(u.file.Name()))
}

// endProject stops a project that was started, and removes what was created for it.
func (u *undoFile) endProject(ctx context.Context, e *Engine) error {
	switch {
	case u.Compose == "":
		return nil
	case u.Project == "":
		_, err := compose(ctx, u.Compose, "stop")
		return err
	}
	// With --volumes, down would also remove the named volumes that were there before.
	containers, err := e.containers(ctx, projectLabel+"="+u.Project)
	for _, c := range containers {
		if !slices.Contains(u.Containers, c.ID) {
			_, failed := e.api.ContainerRemove(ctx, c.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
			err = errors.Join(err, ignoreGone(failed))
		}
	}
	if err != nil {
		return err
	}
	if _, err := compose(ctx, u.Compose, "down"); err != nil {
		return err
	}
	volumes, err := e.volumesOf(ctx, u.Project)
	for _, name := range volumes {
		if !slices.Contains(u.Volumes, name) {
			_, failed := e.api.VolumeRemove(ctx, name, client.VolumeRemoveOptions{})
			err = errors.Join(err, ignoreGone(failed))
		}
	}
	return err
}

// revive makes a container run, whether it is paused or has ended, and returns its state.
func (e *Engine) revive(ctx context.Context, id string) (container.InspectResponse, error) {
	c, err := e.inspect(ctx, id)
	switch {
	case err != nil:
	case c.State.Paused:
		_, err = e.api.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{})
	case !c.State.Running:
		_, err = e.api.ContainerStart(ctx, id, client.ContainerStartOptions{})
	}
	if err != nil {
		return c, err
	}
	return e.inspect(ctx, id)
}

// awaitRemoval waits until the routers of a run have healed their cuts and were removed. It removes
// those that never started.
func (e *Engine) awaitRemoval(ctx context.Context, run string) error {
	for end := time.Now().Add(actTimeout); ; time.Sleep(lookEvery / 4) {
		left, err := e.containers(ctx, runLabel+"="+run)
		if err != nil || len(left) == 0 {
			return err
		}
		if time.Now().After(end) {
			return fmt.Errorf("the container %s, which cuts links, has not ended", left[0].Names[0])
		}
		for _, c := range left {
			if c.State != container.StateCreated {
				continue
			}
			if _, err := e.api.ContainerRemove(ctx, c.ID, client.ContainerRemoveOptions{}); ignoreGone(err) != nil && !errdefs.IsConflict(err) {
				return err
			}
		}
	}
}

// ErrInUse is returned by Restore for containers whose run is still in progress.
var ErrInUse = errors.New("the run is still in progress")

// Restore leaves the containers of a killed run as it found them. dir is the one that Adopt was
// given. running is called while they all run, before a project that the run started is ended. It
// reports whether there was anything to do.
func Restore(ctx context.Context, dir string, running func() error) (found bool, err error) {
	f, err := os.OpenFile(filepath.Join(dir, UndoFile), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close()
	if free, err := local.Lock(f); err != nil || !free {
		return true, errors.Join(ErrInUse, err)
	}
	text, err := io.ReadAll(f)
	if err != nil {
		return true, err
	}
	u := new(undoFile)
	for line := range bytes.Lines(text) {
		if next := new(undoFile); json.Unmarshal(line, next) == nil {
			u = next
		}
	}
	u.file = f
	e, err := Connect(ctx)
	if err != nil {
		return true, err
	}
	defer e.Close()
	if u.Engine != "" && u.Engine != e.Host() {
		return true, fmt.Errorf("the containers of %s are on another engine: set DOCKER_HOST=%s", f.Name(), u.Engine)
	}
	return true, u.restore(ctx, e, running)
}
