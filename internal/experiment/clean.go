package experiment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/connected"
	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/internal/machine/nodefiles"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
)

// Clean undoes what the runs in a store have left in clusters that somebody else runs: faults, started
// containers and data. It reports to w what it does. It skips runs that are in progress.
func Clean(ctx context.Context, store string, w io.Writer) error {
	dirs, err := fs.Glob(os.DirFS(store), "*/*")
	for _, dir := range dirs {
		dir = filepath.Join(store, dir)
		if info, failed := os.Lstat(dir); failed == nil && info.IsDir() { // and no link to another of them
			err = errors.Join(err, skipInUse(cleanFolder(ctx, dir, 0, w), dir, w))
		}
	}
	return err
}

// skipInUse reports a run that is still in progress to w, and returns all other errors.
func skipInUse(err error, dir string, w io.Writer) error {
	if !errors.Is(err, journal.ErrInUse) {
		return err
	}
	fmt.Fprintf(w, "%s is still in progress: skipped\n", dir)
	return nil
}

// cleanFolder replays the journals of one run: it heals its faults, restores its containers and removes
// its data. It tries the last again for as long as patience says.
func cleanFolder(ctx context.Context, dir string, patience time.Duration, w io.Writer) error {
	done, err := journal.AwaitTurn(ctx, dir)
	if errors.Is(err, fs.ErrNotExist) { // it was removed a moment ago
		return nil
	}
	if err != nil {
		return err
	}
	defer done()
	removeData := func() error {
		file := filepath.Join(dir, load.LeftoverFile)
		for end := time.Now().Add(patience); ; time.Sleep(time.Second) {
			if err := cleanRun(ctx, file, w); err == nil || errors.Is(err, journal.ErrInUse) {
				return err
			} else if !time.Now().Before(end) || ctx.Err() != nil {
				return fmt.Errorf("%s: %w\nif that cluster no longer exists, delete this file", file, err)
			}
		}
	}
	nodes := filepath.Join(dir, runs.NodesDir)
	unhealed := own.Heal(nodes, w)
	if errors.Is(unhealed, journal.ErrInUse) {
		return unhealed
	}
	if found, err := kubernetes.Restore(ctx, nodes); err != nil {
		return errors.Join(unhealed, err)
	} else if found {
		fmt.Fprintf(w, "%s: the helpers in the pods have ended\n", dir)
	}
	found, err := docker.Restore(ctx, nodes, removeData)
	switch {
	case !found && err == nil:
		err = removeData()
	case err == nil:
		fmt.Fprintf(w, "%s: the containers are as they were found\n", dir)
	}
	notRemoved := removeTemporaryFolder(nodes, w)
	return cmp.Or(errors.Join(unhealed, err), notRemoved) // which may be ErrInUse, and would then hide the others
}

func removeTemporaryFolder(nodes string, w io.Writer) error {
	removed, err := nodefiles.Clean(nodes)
	if removed != "" && err == nil {
		fmt.Fprintf(w, "removed %s, in which the nodes of %s had their files\n", removed, filepath.Dir(nodes))
	}
	return err
}

func cleanRun(ctx context.Context, file string, w io.Writer) error {
	f, l, err := journal.Take[load.Leftover](file)
	if f == nil {
		return err
	}
	defer f.Close()
	s := Named(l.System)
	if s == nil {
		return fmt.Errorf("no system %q", l.System)
	}
	for _, setting := range s.Settings() {
		for _, text := range l.Settings[setting.Name] {
			if err := setting.Set(text); err != nil {
				return fmt.Errorf("%s: %w", setting.Name, err)
			}
		}
	}
	in, err := placeOf(ctx, s, l.Hosts)
	if err != nil {
		return err
	}
	if err := removeLeftover(ctx, in, *l, w); err != nil {
		return err
	}
	return f.Remove()
}

// RemoveData removes the data of one run or watch from the existing cluster that the settings of s
// describe, and reports to w what it does. name is the name that the run gave its data, such as
// stalemate-dno2peiv1xxe. The prefix may be left out.
func RemoveData(ctx context.Context, s systems.System, name string, w io.Writer) error {
	return removeLeftover(ctx, connected.Deployment{System: s}, load.Leftover{Name: name}, w)
}

// dataName matches the names that runs and watches give their data. They contain a time.
var dataName = regexp.MustCompile(`^/?(?:stalemate[-_])?((?:` + canaryKey + `)?[0-9a-z]{12,13})[/:]?$`)

func removeLeftover(ctx context.Context, in place.Deployment, l load.Leftover, w io.Writer) error {
	name := dataName.FindStringSubmatch(l.Name)
	if name == nil {
		return &RefusedError{fmt.Errorf("%q: expected a name such as stalemate-dno2peiv1xxe or canarydno2peiv1xxe", l.Name)}
	}
	if err := in.Check(); err != nil {
		return &RefusedError{err}
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute) // Redis has to look at all keys
	defer cancel()
	system := in.Describe().System.Describe().Name
	return withRunningSystem(ctx, in, place.Needs{}, func(c *place.Cluster) error {
		if c.Can.RemoveData == nil {
			return fmt.Errorf("%s cannot remove data", system)
		}
		data := c.Can.DataOf(name[1])
		if l.Data != "" && l.Data != data {
			return fmt.Errorf("the run left %q, not %q: set the environment variables that it had", l.Data, data)
		}
		found, err := c.Can.RemoveData(ctx, name[1])
		switch {
		case err != nil:
			return fmt.Errorf("%s could not be removed: %w", data, err)
		case found:
			fmt.Fprintf(w, "%s: removed %s\n", system, data)
		default:
			fmt.Fprintf(w, "%s: did not find %s\n", system, data)
		}
		return nil
	})
}
