package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// undoJournal is the journal of a run: the containers that it has added to pods.
type undoJournal struct {
	Choice  Choice               `json:"choice"`
	Helpers []ephemeralContainer `json:"helpers"`
}

const undoFile = "pods-to-restore.json"

// openJournal makes note write to a run's directory, until the function that it returns has ended the helpers.
func (p *Pods) openJournal(dir string) (end func() error, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	choice := p.Pinned()
	file, err := journal.Create(filepath.Join(dir, undoFile), &undoJournal{choice, p.recordedHelpers()})
	if err != nil {
		return nil, err
	}
	p.record = func(helpers []ephemeralContainer) error { return file.Write(&undoJournal{choice, helpers}) }
	return func() error {
		p.record = nil
		if p.kept != nil {
			return file.Remove()
		}
		if err := p.endHelpers(); err != nil {
			return errors.Join(err, file.Close())
		}
		return file.Remove()
	}, nil
}

// recordHelper remembers a container before it is added, or its command.
func (p *Pods) recordHelper(c ephemeralContainer) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.helpers = append(slices.DeleteFunc(p.helpers, func(old ephemeralContainer) bool { return old.Name == c.Name }), c)
	if p.record == nil {
		return nil
	}
	return p.record(p.helpers)
}

func (p *Pods) recordedHelpers() []ephemeralContainer {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.helpers)
}

// KeepHelpers lets the runs from now on share the containers of their helpers, until end is called. A pod keeps
// the record of every ephemeral container, so hundreds of runs must not add one each. n has to cover them all.
func (p *Pods) KeepHelpers(n Needs) (end func() error) {
	p.kept = &n
	return func() error {
		p.kept = nil
		return p.endHelpers()
	}
}

// endHelpers ends the containers of all helpers, and returns once Kubernetes shows that. No watch may run.
func (p *Pods) endHelpers() error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	for len(p.helpers) > 0 {
		if _, err := p.refreshPods(ctx); err != nil {
			return fmt.Errorf("the helpers could not be ended, and will end by themselves in about a minute: %w", err)
		}
		p.helpers = slices.DeleteFunc(p.helpers, func(c ephemeralContainer) bool { return p.namespace[c.Pod].statusOf(c.Name).State.Running == nil })
		background.Each(p.helpers, func(c ephemeralContainer) {
			_, _ = p.kubectl.runForOutput(ctx, nil, c.execArgs(endScript)...) // the next round shows the effect
			sleep.For(ctx, time.Second)
		})
	}
	return nil
}

// Restore ends the helpers of a run that was killed, whose nodes had dir. found is false if there are none.
func Restore(ctx context.Context, dir string) (found bool, err error) {
	file, left, err := journal.Take[undoJournal](filepath.Join(dir, undoFile))
	if file == nil {
		return false, err
	}
	defer file.Close()
	p, err := connectToCluster(ctx, left.Choice)
	if err == nil {
		p.helpers = left.Helpers
		err = p.endHelpers()
	}
	if err != nil {
		return true, fmt.Errorf("%s: %w\nif that cluster no longer exists, delete this file", file.Name(), err)
	}
	return true, file.Remove()
}
