package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
)

// UndoFile is the file in which Adopted notes what it has done to the containers. It is locked while
// they are in use, and removed once they are as they were found.
const UndoFile = "to-restore.jsonl"

// undoFile is the journal of adopted containers, and its record.
type undoFile struct {
	Version int    `json:"version"`
	Engine  string `json:"engine"`
	// Broken are the ids of containers that may be paused or killed.
	Broken []string `json:"broken,omitempty"`
	// Stopping lists the containers in Broken that were told to stop, and may not have exited yet.
	Stopping []string `json:"stopping,omitempty"`
	// Compose is the first file of a project that was started, and Containers and Volumes are the
	// containers and volumes that the project had before. If its nodes were created too, Project is its
	// name.
	Compose    string   `json:"compose,omitempty"`
	Project    string   `json:"project,omitempty"`
	Containers []string `json:"containers,omitempty"`
	Volumes    []string `json:"volumes,omitempty"`
	// Start says which parts of the project were started, unless StartedAll is set.
	Start      *startRecord `json:"start,omitempty"`
	StartedAll bool         `json:"started_all,omitempty"`

	// lastingVolumes are the volumes whose data stays: they existed before the run, or are kept outside the engine.
	lastingVolumes []string

	mu   sync.Mutex
	file *journal.File[undoFile]
}

func newUndoFile(dir, engine string) (_ *undoFile, err error) {
	u := &undoFile{Version: migrate.ContainersVersion, Engine: engine}
	if u.file, err = journal.Create(filepath.Join(dir, UndoFile), u); err != nil {
		return nil, err
	}
	return u, nil
}

// UnmarshalJSON reads a record of any version.
func (u *undoFile) UnmarshalJSON(text []byte) error {
	text, err := migrate.UpgradeContainers(text)
	if err != nil {
		return err
	}
	type withoutMethods undoFile
	return json.Unmarshal(text, (*withoutMethods)(u))
}

func (u *undoFile) write() error { return u.file.Write(u) }

// setBroken records whether a container may be broken.
func (u *undoFile) setBroken(id string, broken bool) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.Broken = slices.DeleteFunc(u.Broken, func(other string) bool { return other == id })
	u.Stopping = slices.DeleteFunc(u.Stopping, func(other string) bool { return other == id })
	if broken {
		u.Broken = append(u.Broken, id)
	}
	return u.write()
}

// noteStopping records that a container is about to be told to stop. That holds until the next call of setBroken, which
// comes only after the container has exited.
func (u *undoFile) noteStopping(id string) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !slices.Contains(u.Broken, id) {
		u.Broken = append(u.Broken, id)
	}
	u.Stopping = append(u.Stopping, id)
	return u.write()
}

// restoreContainers undoes what the file notes, and closes it. running, if not nil, is called while all
// containers run.
func (u *undoFile) restoreContainers(ctx context.Context, e *Engine, running func() error) (err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	defer u.file.Close()
	for _, id := range u.Stopping {
		err = errors.Join(err, ignoreGone(e.finishStop(ctx, id)))
	}
	for _, id := range u.Broken {
		_, failed := e.ensureRunning(ctx, id)
		err = errors.Join(err, ignoreGone(failed))
	}
	var tidied error
	if running != nil {
		tidied = running()
	}
	if err = errors.Join(err, u.endProject(ctx, e)); err != nil {
		return fmt.Errorf("the containers are not as they were found; stalemate clean tries again: %w", errors.Join(err, tidied))
	}
	return errors.Join(tidied, u.file.Remove())
}

// ensureRunning makes a container run, whether it is paused or has ended, and returns its state.
func (e *Engine) ensureRunning(ctx context.Context, id string) (container.InspectResponse, error) {
	c, err := e.inspectContainer(ctx, id)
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
	return e.inspectContainer(ctx, id)
}

// awaitRemoval waits until the routers of a run have healed their cuts and were removed. It removes the
// routers that never started.
func (e *Engine) awaitRemoval(ctx context.Context, run string) error {
	for end := time.Now().Add(actTimeout); ; time.Sleep(pollInterval / 4) {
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
var ErrInUse = journal.ErrInUse

// Restore leaves the containers of a killed run as it found them. dir is the one that Adopt was
// given. running is called while they all run, before a project that the run started is ended. It
// reports whether there was anything to do.
func Restore(ctx context.Context, dir string, running func() error) (found bool, err error) {
	f, u, err := journal.Take[undoFile](filepath.Join(dir, UndoFile))
	if f == nil {
		return errors.Is(err, ErrInUse), err
	}
	defer f.Close()
	u.file = f
	e, err := Connect(ctx)
	if err != nil {
		return true, err
	}
	defer e.Close()
	if u.Engine != "" && u.Engine != e.Host() {
		return true, fmt.Errorf("the containers of %s are on another engine: set DOCKER_HOST=%s", f.Name(), u.Engine)
	}
	return true, u.restoreContainers(ctx, e, running)
}
