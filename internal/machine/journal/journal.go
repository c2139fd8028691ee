// Package journal keeps what a run has to undo in a file, so that another process can undo it if the
// run is killed.
//
// A run writes a record before it changes anything, and removes the file once all is undone. It has
// the file locked until then, or until it dies. The records are JSON, and the last whole one counts.
package journal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/filelock"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// ErrInUse is returned by Take for the journal of a run that is still in progress.
var ErrInUse = errors.New("the run is still in progress")

// File is a locked journal with records of type R.
type File[R any] struct{ f *os.File }

const (
	// createTimeout is how long Create waits for a process that looks at the new file.
	createTimeout = 5 * time.Second
	// lockRetryInterval is the pause between two tries to get a lock.
	lockRetryInterval = 20 * time.Millisecond
)

// Create begins a journal with its first record. It replaces one that nobody has locked.
func Create[R any](path string, first *R) (*File[R], error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	for end := time.Now().Add(createTimeout); ; time.Sleep(lockRetryInterval) {
		f, err := openAndLock(path, os.O_CREATE)
		if contested := errors.Is(err, ErrInUse) || errors.Is(err, fs.ErrNotExist); contested && time.Now().Before(end) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		j := &File[R]{f}
		if err := errors.Join(f.Truncate(0), j.Write(first)); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return j, nil
	}
}

// openAndLock opens and locks a file. It returns fs.ErrNotExist if the last owner has just removed it.
func openAndLock(path string, flag int) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|flag, 0o600)
	if err != nil {
		return nil, err
	}
	free, err := filelock.Lock(f)
	switch {
	case err != nil:
	case !free:
		err = ErrInUse
	case !isAt(f, path):
		err = fs.ErrNotExist
	default:
		return f, nil
	}
	return nil, errors.Join(err, f.Close())
}

func isAt(f *os.File, path string) bool {
	open, err := f.Stat()
	if err != nil {
		return false
	}
	named, err := os.Stat(path)
	return err == nil && os.SameFile(open, named)
}

// Take locks the journal of a run that has died, and returns it with its last record. Both are nil
// if there is nothing to undo.
func Take[R any](path string) (*File[R], *R, error) {
	f, err := openAndLock(path, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	j := &File[R]{f}
	var last *R
	for records := json.NewDecoder(f); ; {
		next := new(R)
		err := records.Decode(next)
		switch {
		case err == nil:
			last = next
		case last != nil:
			return j, last, nil
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF): // it died before it changed anything
			return nil, nil, j.Remove()
		default:
			return nil, nil, errors.Join(fmt.Errorf("%s is damaged: %w", path, err), f.Close())
		}
	}
}

// Write adds a record, which takes the place of the earlier ones.
func (j *File[R]) Write(record *R) error { return json.NewEncoder(j.f).Encode(record) }

// Name returns the path of the file.
func (j *File[R]) Name() string { return j.f.Name() }

// Share keeps the journal locked while a command runs, even if this process dies first. So nobody
// undoes what the command is still doing.
func (j *File[R]) Share(c *exec.Cmd) {
	if runtime.GOOS != "windows" { // which passes no files to a command
		c.ExtraFiles = append(c.ExtraFiles, j.f)
	}
}

// Close leaves the journal to whoever takes it. It does nothing after Close or Remove.
func (j *File[R]) Close() error {
	if err := j.f.Close(); !errors.Is(err, os.ErrClosed) {
		return err
	}
	return nil
}

// Remove ends a journal when nothing is left to undo.
func (j *File[R]) Remove() error {
	if os.Remove(j.Name()) == nil { // while it is locked, so that nobody replays it
		return j.Close()
	}
	return errors.Join(j.Close(), os.Remove(j.Name())) // Windows removes no open file
}

// AwaitTurn waits until no other process replays the journals in a folder, and keeps others waiting
// until done is called. Without it, each would take the other for the run.
func AwaitTurn(ctx context.Context, dir string) (done func(), err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	for {
		if free, err := filelock.Lock(f); free || err != nil { // not every file system locks folders
			return func() { f.Close() }, nil
		}
		if !sleep.For(ctx, lockRetryInterval) {
			return nil, errors.Join(context.Cause(ctx), f.Close())
		}
	}
}
