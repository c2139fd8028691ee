package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/journal"
	"github.com/stalemate-io/stalemate/internal/sleep"
)

// undo is the journal of a run: the containers that it has added to pods.
type undo struct {
	Choice  Choice      `json:"choice"`
	Helpers []ephemeral `json:"helpers"`
}

const undoFile = "pods-to-restore.json"

// openJournal makes note write to a run's directory, until the function that it returns has ended the helpers.
func (p *Pods) openJournal(dir string) (end func() error, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	choice := p.Pinned()
	file, err := journal.Create(filepath.Join(dir, undoFile), &undo{choice, p.noted()})
	if err != nil {
		return nil, err
	}
	p.record = func(helpers []ephemeral) error { return file.Write(&undo{choice, helpers}) }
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

// note remembers a container before it is added, or its command.
func (p *Pods) note(c ephemeral) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.helpers = append(slices.DeleteFunc(p.helpers, func(old ephemeral) bool { return old.Name == c.Name }), c)
	if p.record == nil {
		return nil
	}
	return p.record(p.helpers)
}

func (p *Pods) noted() []ephemeral {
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
	ctx, cancel := context.WithTimeout(context.Background(), askTime)
	defer cancel()
	for len(p.helpers) > 0 {
		if _, err := p.refresh(ctx); err != nil {
			return fmt.Errorf("the helpers could not be ended, and will end by themselves in about a minute: %w", err)
		}
		p.helpers = slices.DeleteFunc(p.helpers, func(c ephemeral) bool { return p.namespace[c.Pod].statusOf(c.Name).State.Running == nil })
		var wait sync.WaitGroup
		for _, c := range p.helpers {
			wait.Go(func() {
				_, _ = p.kubectl.output(ctx, nil, c.exec(endScript)...) // the next round shows the effect
				sleep.For(ctx, time.Second)
			})
		}
		wait.Wait()
	}
	return nil
}

// Restore ends the helpers of a run that was killed, whose nodes had dir. found is false if there are none.
func Restore(ctx context.Context, dir string) (found bool, err error) {
	file, left, err := journal.Take[undo](filepath.Join(dir, undoFile))
	if file == nil {
		return false, err
	}
	defer file.Close()
	p, err := connect(ctx, left.Choice)
	if err == nil {
		p.helpers = left.Helpers
		err = p.endHelpers()
	}
	if err != nil {
		return true, fmt.Errorf("%s: %w\nif that cluster no longer exists, delete this file", file.Name(), err)
	}
	return true, file.Remove()
}
