// Package clock is the clock of all processes of this machine, and what the clock on the
// wall showed beside it: servers write times of the wall into their logs.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Run].
package clock

import (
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
)

// Moment is one moment by Now and by the wall clock.
type Moment struct {
	Mono time.Duration `json:"mono"` // nanoseconds
	Wall time.Time     `json:"wall"`
}

// ThisMoment reads both clocks at once.
func ThisMoment() Moment {
	t := time.Now()
	return Moment{bootClock + t.Sub(bootTime), t.Round(0)}
}

// Clocks are moments of a run in their order. They translate times of the wall clock,
// which servers write into their logs, into those of Now. The wall clock is corrected
// while a run continues, so that one moment is not enough.
type Clocks []Moment

// At returns what Now was when the wall clock showed t. A clock that was set back
// showed some times twice; then it is the first.
func (c Clocks) At(t time.Time) time.Duration {
	next := slices.IndexFunc(c, func(m Moment) bool { return m.Wall.After(t) })
	switch next {
	case 0:
		return c[0].Mono + t.Sub(c[0].Wall)
	case -1:
		last := c[len(c)-1]
		return last.Mono + t.Sub(last.Wall)
	}
	a, b := c[next-1], c[next]
	share := float64(t.Sub(a.Wall)) / float64(b.Wall.Sub(a.Wall))
	return a.Mono + time.Duration(share*float64(b.Mono-a.Mono))
}

// clocksFile is the file of a cluster's folder that holds its Clocks.
const clocksFile = "clocks.jsonl"

// clocksEvery is how often both clocks are read.
const clocksEvery = time.Second

// Keep writes a moment into a cluster's folder now and every second until it is
// closed.
func Keep(dir string) (io.Closer, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	f, err := os.Create(filepath.Join(dir, clocksFile))
	if err != nil {
		return nil, err
	}
	k := &clockKeeper{file: f, stop: make(chan struct{})}
	k.err = k.write()
	k.running.Go(k.run)
	return k, nil
}

type clockKeeper struct {
	file    *os.File
	running sync.WaitGroup
	err     error // the first; read when nothing runs any more
	once    sync.Once
	stop    chan struct{}
}

func (k *clockKeeper) run() {
	ticks := time.NewTicker(clocksEvery)
	defer ticks.Stop()
	for k.err == nil {
		select {
		case <-ticks.C:
			k.err = k.write()
		case <-k.stop:
			k.err = k.write()
			return
		}
	}
}

func (k *clockKeeper) write() error {
	line, err := json.Marshal(ThisMoment())
	if err == nil {
		_, err = k.file.Write(append(line, '\n'))
	}
	return err
}

// Close writes a last moment. It is safe to call twice.
func (k *clockKeeper) Close() error {
	k.once.Do(func() {
		close(k.stop)
		k.running.Wait()
		k.err = errors.Join(k.err, k.file.Close())
	})
	return k.err
}

// Read reads what Keep wrote. If it wrote nothing, only the moment at which
// the run began is known.
func Read(dir string, began Moment) (Clocks, error) {
	f, err := os.Open(filepath.Join(dir, clocksFile))
	if errors.Is(err, fs.ErrNotExist) {
		return Clocks{began}, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var c Clocks
	for lines := json.NewDecoder(f); ; {
		var m Moment
		switch err := lines.Decode(&m); {
		case err == nil:
			c = append(c, m)
		case err != io.EOF && err != io.ErrUnexpectedEOF: // a kill cuts the last line off
			return nil, fmt.Errorf("%s: %w", f.Name(), err)
		case len(c) == 0:
			return Clocks{began}, nil
		default:
			return c, nil
		}
	}
}
