package experiment

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/journal"
	"github.com/stalemate-io/stalemate/places/docker"
	"github.com/stalemate-io/stalemate/places/kubernetes"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/own"
)

// leftover is what a run creates in a cluster that somebody else runs. From before it is created
// until it is removed, it is recorded in a file of the run's folder, which the run has locked.
type leftover struct {
	System   string              `json:"system"`
	Settings map[string][]string `json:"settings"`
	Name     string              `json:"name"`
	Data     string              `json:"data"` // see systems.Tidy
	// Containers are the ids of the nodes, if Settings have no addresses.
	Containers []string `json:"containers,omitempty"`
	// Pods takes their place in Kubernetes.
	Pods *kubernetes.Choice `json:"pods,omitempty"`
	pods *kubernetes.Pods   // once they were found
}

const leftoverFile = "to-remove.json"

// readAndRemoveTime is how long a run has to read back all that it wrote and to remove it, and
// removeTime how long removing alone is tried.
const (
	readAndRemoveTime = time.Minute
	removeTime        = 10 * time.Second
)

// announce returns the name of the run's keys, after it has recorded them as a leftover.
func (r *recording) announce() (name string, err error) {
	name = keysName(r.run)
	tidy, ok := r.running.(systems.Tidy)
	if !ok || r.Place != systems.Connected {
		return name, nil
	}
	l := leftover{System: r.System.Describe().Name, Settings: map[string][]string{}, Name: name, Data: tidy.DataOf(name)}
	for _, s := range r.System.Settings() {
		if repeated, ok := s.To.(*systems.Repeated); ok {
			l.Settings[s.Name] = *repeated
		} else if s.String() != "" && (s.Places == nil || slices.Contains(s.Places, r.Place)) {
			l.Settings[s.Name] = []string{s.String()}
		}
	}
	if r.containers != nil {
		l.Containers = r.containers.IDs()
	}
	if r.pods != nil {
		l.Pods = new(r.pods.Pinned())
	}
	r.leftover, err = journal.Create(r.run.Path(leftoverFile), &l)
	return name, err
}

// remove removes what the run has created in a cluster that outlives it, and adds to the run's
// warnings what remains, and the remarks of created. used reports whether an operation succeeded.
func (r *recording) remove(created io.Closer, used bool) (err error) {
	var warnings []checker.Note
	if c, ok := created.(systems.Remarking); ok {
		warnings = notes(checker.CodeSystemRemark, c.Remarks())
	}
	var left error
	if c, ok := created.(systems.Removable); (ok && r.Place == systems.Connected) || r.leftover != nil {
		left = removeKeys(r.running, c, keysName(r.run), readAndRemoveTime, used)
	}
	if r.leftover != nil {
		if left == nil {
			err = r.leftover.Remove()
		} else {
			err = r.leftover.Close()
			left = fmt.Errorf("%w; try again with: stalemate clean --store %s", left, r.Store)
		}
	}
	if left != nil {
		r.watch.say("%v", left) // there may be no verdict
		warnings = append(warnings, note(checker.CodeLeftovers, left.Error()))
	}
	if len(warnings) == 0 {
		return err
	}
	info := r.run.Info
	info.Warn(warnings...)
	return errors.Join(err, r.run.SetInfo(info))
}

// removeKeys lets keys remove themselves. If that fails, or keys is nil, it removes them by their
// name. The error names what remains.
func removeKeys(from systems.Running, keys systems.Removable, name string, patience time.Duration, used bool) (err error) {
	if keys != nil {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if err = keys.Remove(ctx); err == nil {
			return nil
		}
	}
	data := "the keys with " + name + " in their names"
	if tidy, ok := from.(systems.Tidy); ok {
		ctx, cancel := context.WithTimeout(context.Background(), removeTime)
		defer cancel()
		data = tidy.DataOf(name)
		_ = systems.Await(ctx, from, "", func() error { // the system's own error says more
			_, failed := tidy.RemoveData(ctx, name)
			if failed == nil || err == nil || ctx.Err() == nil {
				err = failed
			}
			return failed
		})
	}
	if err == nil || (!used && errors.As(err, new(*systems.DeniedError))) { // nor could they be created
		return nil
	}
	return fmt.Errorf("%s could not be removed: %s", data, strings.ReplaceAll(err.Error(), "\n", "; "))
}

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
		file := filepath.Join(dir, leftoverFile)
		for end := time.Now().Add(patience); ; time.Sleep(time.Second) {
			if err := cleanRun(ctx, file, w); err == nil || errors.Is(err, journal.ErrInUse) {
				return err
			} else if !time.Now().Before(end) || ctx.Err() != nil {
				return fmt.Errorf("%s: %w\nif that cluster no longer exists, delete this file", file, err)
			}
		}
	}
	nodes := filepath.Join(dir, NodesDir)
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
	return errors.Join(unhealed, err)
}

func cleanRun(ctx context.Context, file string, w io.Writer) error {
	f, l, err := journal.Take[leftover](file)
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
	if l.Pods != nil {
		if l.pods, err = kubernetes.Find(ctx, *l.Pods); err != nil {
			return err
		}
	}
	if err := l.remove(ctx, s, w); err != nil {
		return err
	}
	return f.Remove()
}

// RemoveData removes the data of one run or watch from the existing cluster that the settings of s
// describe, and reports to w what it does. The name is that of the data, with or without its prefix.
func RemoveData(ctx context.Context, s systems.System, name string, w io.Writer) error {
	return leftover{Name: name}.remove(ctx, s, w)
}

// dataName matches the names that runs and watches give their data. They contain a time.
var dataName = regexp.MustCompile(`^/?(?:stalemate[-_])?((?:` + canaryKey + `)?[0-9a-z]{12,13})[/:]?$`)

func (l leftover) remove(ctx context.Context, s systems.System, w io.Writer) (err error) {
	name := dataName.FindStringSubmatch(l.Name)
	if name == nil {
		return &RefusedError{fmt.Errorf("%q: expected a name such as stalemate-dno2peiv1xxe or canarydno2peiv1xxe", l.Name)}
	}
	dir := ""
	if a, ok := s.(systems.Adopting); ok && (l.Containers != nil || l.Pods != nil) {
		var chosen hostChoice = chosenContainers{docker.Choice{Containers: l.Containers}.Of(a.Adoption())}
		if l.Pods != nil {
			chosen = chosenPods{pods: l.pods, system: a}
		}
		s = &adopting{System: s, Adopting: a, chosen: chosen}
		if dir, err = os.MkdirTemp("", "stalemate-clean-"); err != nil {
			return err
		}
		defer os.RemoveAll(dir)
	}
	if err := s.Check(systems.Connected); err != nil {
		return &RefusedError{err}
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute) // Redis has to look at all keys
	defer cancel()
	running, err := s.Start(ctx, systems.Connected, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, running.Close()) }()
	tidy, ok := running.(systems.Tidy)
	if !ok {
		return fmt.Errorf("%s cannot remove data", s.Describe().Name)
	}
	data := tidy.DataOf(name[1])
	if l.Data != "" && l.Data != data {
		return fmt.Errorf("the run left %q, not %q: set the environment variables that it had", l.Data, data)
	}
	found, err := tidy.RemoveData(ctx, name[1])
	switch {
	case err != nil:
		return fmt.Errorf("%s could not be removed: %w", data, err)
	case found:
		fmt.Fprintf(w, "%s: removed %s\n", s.Describe().Name, data)
	default:
		fmt.Fprintf(w, "%s: did not find %s\n", s.Describe().Name, data)
	}
	return nil
}
