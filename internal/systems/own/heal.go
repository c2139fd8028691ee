package own

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// wound is what a command of a file has broken. From before the command runs until all is
// healed, it is recorded in a file of the run's folder, which the run has locked. So Clean
// heals what a killed run left, and leaves running ones alone.
//
// The record names the fault in the experiment file, since its commands may have secrets.
type wound struct {
	Path    string        `json:"file"`
	Fault   string        `json:"fault"`
	Node    string        `json:"node"`
	Folder  string        `json:"folder"`
	Timeout time.Duration `json:"timeout"`
	// StoredCommand, if a record has it, is the command that heals. Path, Fault and Node are then not needed.
	StoredCommand string `json:"heal,omitempty"`

	// command heals it, and name is what messages call that command.
	command, name string
	mask          mask
	file          *journal.File[wound]
}

// woundFile is the name of that file. Stored runs may have a second one, to-heal-2.json, which ends
// a Compose project.
const woundFile = "to-heal-1.json"

// healTries is how many times healing is tried, with healPause between tries: healing may
// have to wait for the fault to finish, as with a pod that is gone and not yet replaced.
const (
	healTries = 3
	healPause = time.Second
)

// wound runs the command with which a fault breaks a node.
func (c *cluster) wound(ctx context.Context, own fault, node string) error {
	open, err := c.writeDown(own, node)
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.open = open
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, own.timeout)
	defer cancel()
	command, _ := fill(own.begin, faultValues(node)) // checkFaults has tried it
	if _, err := (commandRunner{folder: open.Folder, log: c.log(), mask: c.mask()}).run(ctx, command); err != nil {
		return fmt.Errorf("%s: %w", own.beginName, err)
	}
	return nil
}

// writeDown records in a file of the run's folder what has to be healed.
func (c *cluster) writeDown(own fault, node string) (_ *wound, err error) {
	w := &wound{Fault: own.name, Node: node, Timeout: own.timeout}
	if w.Folder, err = c.folder(); err != nil {
		return nil, err
	}
	w.Path = filepath.Join(w.Folder, filepath.Base(c.path))
	if err := w.takeCommandFrom(c.file); err != nil {
		return nil, err
	}
	if w.file, err = journal.Create(filepath.Join(c.finalDir(), woundFile), w); err != nil {
		return nil, err
	}
	return w, nil
}

// takeCommandFrom looks up the command that heals the wound.
func (w *wound) takeCommandFrom(f *file) (err error) {
	i := slices.IndexFunc(f.faults, func(own fault) bool { return own.name == w.Fault })
	if i < 0 {
		return f.fail(0, "there is no fault %s", w.Fault)
	}
	w.name = f.faults[i].healName + " for " + w.Node
	w.mask = f.mask()
	w.command, err = fill(f.faults[i].heal, faultValues(w.Node))
	return err
}

// restoreCommand finds the command of a wound that was read from its record.
func (w *wound) restoreCommand() error {
	if w.StoredCommand != "" {
		w.command = w.StoredCommand
		w.name = "the command in " + w.file.Name()
		w.mask = mask{secrets.Texts{Commands: []string{w.command}}.Mask()}
		return nil
	}
	f, err := readFile(w.Path)
	if err == nil {
		err = w.takeCommandFrom(f)
	}
	if err != nil {
		return fmt.Errorf("the fault %s on %s is not healed: %w\nRestore the experiment file and its variables, or heal the node by hand and delete %s", w.Fault, w.Node, err, w.file.Name())
	}
	return nil
}

// healNow heals what is broken, if anything is. If two callers call it, only one
// heals.
func (c *cluster) healNow() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		return nil
	}
	w := c.open
	c.open = nil
	return w.heal(c.log())
}

// heal runs the command until it succeeds, and otherwise returns an error that says
// what to do. It heals even if the run was canceled.
func (w *wound) heal(log string) error {
	defer w.file.Close()
	var err error
	for try := range healTries {
		if try > 0 {
			time.Sleep(healPause)
		}
		ctx, cancel := context.WithTimeout(context.Background(), w.Timeout)
		_, err = commandRunner{folder: w.Folder, log: log, mask: w.mask}.run(ctx, w.command)
		cancel()
		if err == nil {
			return w.file.Remove()
		}
	}
	return fmt.Errorf("%s: %w; it was tried %d times. Run it by hand in %s, or try again with stalemate clean", w.name, err, healTries, w.Folder)
}

// Heal is like Clean for one run. dir is the final folder of its nodes' files. It returns
// docker.ErrInUse if the run is still in progress.
func Heal(dir string, out io.Writer) error {
	names, err := fs.Glob(os.DirFS(dir), "to-heal-?.json")
	for _, name := range names {
		f, w, failed := journal.Take[wound](filepath.Join(dir, name))
		if f != nil {
			w.file = f
			failed = w.healRecorded(filepath.Join(dir, commandLog), out)
		}
		err = errors.Join(err, failed)
	}
	return err
}

func (w *wound) healRecorded(log string, out io.Writer) error {
	if err := w.restoreCommand(); err != nil {
		return errors.Join(err, w.file.Close())
	}
	fmt.Fprintf(out, "healing: %s\n", w.name)
	return w.heal(log)
}

// finalDir is for the files that have no secrets, and are needed after a kill.
func (c *cluster) finalDir() string { return cmp.Or(c.needs.FinalDir, c.dir) }

func (c *cluster) log() string { return filepath.Join(c.finalDir(), commandLog) }

// HasCommandFaults reports whether the file describes faults by commands. What those break does not
// end with this program.
func (s *System) HasCommandFaults() bool { return len(s.faults) > 0 }
