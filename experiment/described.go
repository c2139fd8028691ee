package experiment

import (
	"context"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/crash"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/own"
)

// described are the keys of a system whose client an experiment file describes. A mistake in that
// description must not be held against the system.
type described interface {
	Preflight(context.Context, own.Preflight) error
	DoubtfulAnswers() string
}

// Preflight returns the settings of the checks that precede the load of an experiment file.
func (x Experiment) Preflight() own.Preflight {
	return own.Preflight{Skip: x.SkipPreflight, Read: x.Read, Timeout: x.Timeout, Settle: x.Settle}
}

func (x *Experiment) preflightSettings() []systems.Setting {
	if _, ok := x.System.(*own.System); !ok {
		return nil
	}
	return []systems.Setting{{
		Name: "skip-preflight", Group: systems.GroupLoad, To: &x.SkipPreflight,
		Usage: "do not check before the load that each operation works as the file describes it",
	}}
}

// setUpDescribed does the preflight and connects the clients. It ends as soon as a node dies.
func (k *onKeys) setUpDescribed(ctx context.Context, keys described) error {
	return crash.Interrupt(ctx, k.running.Died, func(ctx context.Context) error {
		if err := keys.Preflight(ctx, k.Preflight()); err != nil {
			return err
		}
		return k.connect(ctx)
	})
}

// keepDoubtfulAnswers notes in run.json if answers looked like errors, so that every check of the
// run knows it.
func (k *onKeys) keepDoubtfulAnswers() error {
	keys, ok := k.keys.(described)
	if !ok {
		return nil
	}
	text := keys.DoubtfulAnswers()
	if text == "" {
		return nil
	}
	info := k.run.Info
	info.Warn(note(checker.CodeDoubtfulAnswers, text))
	return k.run.SetInfo(info)
}
