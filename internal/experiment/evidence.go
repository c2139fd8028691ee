package experiment

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// evidence keeps the minutes around the alarms of a watch as runs in a store. What the clients
// of a run see is up to its witness.
type evidence struct {
	store, name string // of the runs
	open        []*exhibit
}

const (
	// evidenceAround is how long before the first wrong answer a run begins, and how long it
	// goes on after the alarm.
	evidenceAround = time.Minute
	// The limits of what is kept: the length of a run, bytes of its recording, runs that are
	// recorded at the same time, and all runs.
	evidenceLength = 10 * time.Minute
	evidenceBytes  = 10 << 20
	evidenceAtOnce = 5
	evidenceRuns   = 20
)

// exhibit is a run while it is recorded.
type exhibit struct {
	witness
	run        *runs.Run
	file       *os.File
	alarms     map[string]bool // those that it shows, and whether they go on
	until, end time.Time       // the first is earlier if no alarm goes on
}

// witness records what clients see, in the file of an exhibit.
type witness interface {
	// follow records what happened since the last call.
	follow() error
	// shows reports whether the recording also shows an alarm that begins now.
	shows(alarm string) bool
	// finish completes the history.
	finish() error
}

// create creates the run for an alarm. file creates the file in which it is recorded.
func (e *evidence) create(info runs.Info, alarm string, file func(*runs.Run) (*os.File, error)) (*exhibit, error) {
	if err := e.prune(info.Settings); err != nil {
		return nil, err
	}
	info.Name, info.Deployment = e.name, string(systems.Connected)
	info.Versions = map[string]string{"stalemate": Version(), "go": runtime.Version()}
	info.Warn(verdicts.Note{Code: verdicts.CodeAlarm, Text: "alarm of stalemate watch: " + alarm})
	run, err := runs.Create(e.store, info)
	if err != nil {
		return nil, err
	}
	x := &exhibit{run: run, alarms: map[string]bool{}}
	x.file, err = file(run)
	return x, err
}

// follow records what happened since the last call, and ends the runs that are complete. An
// error ends the run that it is about.
func (e *evidence) follow(ctx context.Context, now time.Time) (err error) {
	e.open = slices.DeleteFunc(e.open, func(x *exhibit) bool {
		failed := x.witness.follow()
		if failed == nil && now.Before(x.until) && x.size() <= evidenceBytes {
			return false
		}
		err = errors.Join(err, failed, x.close(ctx))
		return true
	})
	return err
}

// alarm notes that an alarm began or is over, and returns the folder of the run that shows it. If
// none does, begin begins one, or returns nil if there is nothing to show.
func (e *evidence) alarm(now time.Time, alarm string, over bool, begin func() (*exhibit, error)) (folder string, err error) {
	at := slices.IndexFunc(e.open, func(x *exhibit) bool {
		if over {
			return x.alarms[alarm]
		}
		return x.shows(alarm)
	})
	if at < 0 {
		if over || len(e.open) >= evidenceAtOnce {
			return "", nil
		}
		x, err := begin()
		if x == nil || err != nil {
			return "", err
		}
		x.end = now.Add(evidenceLength)
		at, e.open = len(e.open), append(e.open, x)
	}
	x := e.open[at]
	x.alarms[alarm], x.until = !over, x.end
	if soon := now.Add(evidenceAround); soon.Before(x.end) && !slices.Contains(slices.Collect(maps.Values(x.alarms)), true) {
		x.until = soon
	}
	return x.run.Dir, nil
}

// close ends and judges what is still being recorded.
func (e *evidence) close(ctx context.Context) (err error) {
	for _, x := range e.open {
		err = errors.Join(err, x.close(ctx))
	}
	e.open = nil
	return err
}

// prune removes the oldest runs, so that there is room for another one. Watches of several clusters may share a store, so it
// touches only the runs with the same settings, which name the cluster.
func (e *evidence) prune(settings map[string]string) error {
	dir := filepath.Join(e.store, e.name)
	found, err := os.ReadDir(dir) // by their start
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var old []string
	for _, d := range found {
		path := filepath.Join(dir, d.Name())
		run, unreadable := runs.Open(path)
		isOwn := d.IsDir() && unreadable == nil && maps.Equal(run.Info.Settings, settings)
		if isOwn && !slices.ContainsFunc(e.open, func(x *exhibit) bool { return x.run.Dir == path }) {
			old = append(old, path)
		}
	}
	for len(old)+len(e.open) >= evidenceRuns && len(old) > 0 {
		err = errors.Join(err, os.RemoveAll(old[0]))
		old = old[1:]
	}
	return err
}

func (x *exhibit) size() int64 {
	info, err := x.file.Stat()
	if err != nil {
		return 0
	}
	return info.Size()
}

// close completes the run and judges it.
func (x *exhibit) close(ctx context.Context) error {
	err := errors.Join(x.finish(), x.file.Close())
	if err = errors.Join(err, x.run.End(runs.Finished, err)); err == nil {
		_, err = Judge(ctx, x.run, checker.Options{})
	}
	return err
}
