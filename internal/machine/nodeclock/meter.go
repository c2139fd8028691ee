package nodeclock

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

const (
	// samplesFile has one sample on each line.
	samplesFile    = "clock-offsets.jsonl"
	sampleInterval = time.Second
	// A sample is the quickest of up to maxReadings readings. No further reading begins after readingBudget.
	maxReadings   = 5
	readingBudget = 10 * time.Millisecond
	// readTimeout limits one sample.
	readTimeout = 30 * time.Second
)

// Source reads the clocks of a node. Mono is 0 if it can only read the wall clock.
type Source func(context.Context) (clock.Moment, error)

// Meter measures the offset of a node's clocks every second, and stores the samples with the run.
type Meter struct {
	source Source
	stop   func()
	closed sync.Once

	mu       sync.Mutex
	file     *os.File
	writeErr error
	samples  samples
	// readErr is why the last attempt to take a sample failed.
	readErr error
}

// Start tries to take the first sample, and continues in the background until Close. It writes into the folder dir. A
// source may be unavailable for a while, as during a fault: see Err.
func Start(ctx context.Context, dir string, source Source) (*Meter, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	file, err := os.Create(filepath.Join(dir, samplesFile))
	if err != nil {
		return nil, err
	}
	m := &Meter{source: source, file: file}
	m.takeSample(ctx)
	m.stop = background.Start(context.WithoutCancel(ctx), func(ctx context.Context) {
		for sleep.For(ctx, sampleInterval) {
			m.takeSample(ctx)
		}
	})
	return m, nil
}

func (m *Meter) takeSample(ctx context.Context) {
	s, err := m.readQuickest(ctx)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.readErr = err
	if err == nil {
		m.samples = append(m.samples, s)
		m.writeErr = cmp.Or(m.writeErr, json.NewEncoder(m.file).Encode(s))
	}
}

func (m *Meter) readQuickest(ctx context.Context) (best sample, err error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	began := clock.Now()
	for i := 0; i == 0 || (i < maxReadings && clock.Now()-began < readingBudget); i++ {
		sent := clock.Now()
		reading, err := m.source(ctx)
		if err != nil {
			return sample{}, err
		}
		s := sample{Sent: sent, Received: clock.Now(), Node: reading}
		if i == 0 || s.roundTrip() < best.roundTrip() {
			best = s
		}
	}
	return best, nil
}

// WallOffset measures once how far a node's wall clock is ahead of ours.
func WallOffset(ctx context.Context, source Source) (time.Duration, error) {
	s, err := (&Meter{source: source}).readQuickest(ctx)
	ours := time.Now().Add(s.Sent + s.roundTrip()/2 - clock.Now())
	return s.Node.Wall.Sub(ours), err
}

// Err returns an error as long as there is no sample.
func (m *Meter) Err() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.samples) > 0 {
		return nil
	}
	return fmt.Errorf("the nodes' clock could not be read: %w", cmp.Or(m.readErr, errors.New("no response yet")))
}

// FromWall returns between which times of this machine the node's wall clock showed a time. isKnown is false as
// long as there is no sample.
func (m *Meter) FromWall(showed time.Time) (earliest, latest time.Time, isKnown bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.samples) == 0 {
		return earliest, latest, false
	}
	now := time.Now()
	if m.samples.areOfOurKernel() {
		at := now.Add(showed.Sub(now)) // the same time, with a monotonic reading
		return at, at, true
	}
	elapsed := clock.Now()
	r := m.samples.fromWall(showed)
	return now.Add(r.Earliest - elapsed), now.Add(r.Latest - elapsed), true
}

// Reset forgets the samples so far, for a node that may have moved to another machine.
func (m *Meter) Reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.samples = nil
}

// Close ends the measurement. It is safe to call twice, and on nil.
func (m *Meter) Close() (err error) {
	if m == nil {
		return nil
	}
	m.closed.Do(func() {
		m.stop()
		err = errors.Join(m.writeErr, m.file.Close())
	})
	return err
}

// RemoveSamples removes what a Meter of an earlier cluster has left in a folder.
func RemoveSamples(dir string) error { return os.RemoveAll(filepath.Join(dir, samplesFile)) }

// Read returns the offsets of the cluster whose folder is dir. Without samples, the nodes count as having our clocks:
// they were processes of this machine, or nothing is known about their clocks. began is as in clock.Read.
func Read(dir string, began clock.Moment) (Offsets, error) {
	measured, err := readSamples(filepath.Join(dir, samplesFile))
	if err != nil {
		return Offsets{}, err
	}
	if !measured.areOfOurKernel() {
		return Offsets{measured: measured}, nil
	}
	ours, err := clock.Read(dir, began)
	return Offsets{ours: ours}, err
}

func readSamples(path string) (all samples, err error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	for lines := json.NewDecoder(file); ; {
		var s sample
		err := lines.Decode(&s)
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF): // a kill may cut off the last line
			return all, nil
		case err != nil:
			return nil, fmt.Errorf("%s: %w", path, err)
		case s.roundTrip() < 0 || s.Node.Wall.IsZero():
			return nil, fmt.Errorf("%s: sample %d: expected a reading of the node, and sent before received", path, len(all)+1)
		}
		all = append(all, s)
	}
}
