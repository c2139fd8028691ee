package accesstest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Use connects to a cluster that somebody else runs, as a run does: it creates a register, writes
// it, reads it along the paths, and removes it.
func Use(t *testing.T, s systems.System, paths ...string) (err error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	if err := s.Check(systems.Connected); err != nil {
		return err
	}
	running, err := s.Start(ctx, systems.Connected, "", systems.Needs{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, running.Close()) }()
	if len(running.Versions()) == 0 {
		return errors.New("the version is unknown")
	}
	keys := running.Abilities().Registers("test", "register")
	defer func() { err = errors.Join(err, keys.Close()) }()
	node := keys.Nodes()[0]
	if o := keys.Create(ctx, node, "k", histories.Int(0)); o.Err != nil {
		return o.Err
	}
	writer, err := keys.Open(ctx, node, "")
	if err != nil {
		return err
	}
	if o := writer.Invoke(ctx, systems.Op{F: "write", Key: "k", Value: histories.Int(5)}); o.Err != nil {
		return o.Err
	}
	for _, path := range paths {
		reader, err := keys.Open(ctx, node, path)
		if err != nil {
			return err
		}
		for { // some paths need a moment
			o := reader.Invoke(ctx, systems.Op{F: "read", Key: "k", Path: path})
			if o.Value == histories.Int(5) {
				break
			}
			if ctx.Err() != nil {
				return fmt.Errorf("%s reads %v: %w", path, o.Value, o.Err)
			}
			time.Sleep(10 * time.Millisecond)
		}
		cached := slices.ContainsFunc(s.Describe().Workloads[0].Paths, func(p systems.Path) bool { return p.Name == path && p.Cached })
		if o := reader.Invoke(ctx, systems.Op{F: "read", Key: "missing", Path: path}); !cached && !errors.Is(o.Err, systems.ErrNoRegister) {
			return fmt.Errorf("%s reads %v of a register that is missing: %w", path, o.Value, o.Err)
		}
		if err := reader.Close(); err != nil {
			return err
		}
	}
	// What a killed run has left is removed by its name, and nothing with a longer one.
	killed := running.Abilities().Registers("tes", "register")
	if err := errors.Join(killed.Create(ctx, node, "k", histories.Int(0)).Err, killed.Close()); err != nil {
		return err
	}
	tidy := running.Abilities()
	remove := func(run string, want bool) error {
		if found, err := tidy.RemoveData(ctx, run); err != nil || found != want {
			return fmt.Errorf("removing %s: found %v, want %v: %v", tidy.DataOf(run), found, want, err)
		}
		return nil
	}
	return errors.Join(remove("tes", true), remove("tes", false), writer.Prepare(ctx, &systems.Op{F: "write", Key: "k", Conditional: true}),
		writer.Close(), keys.Remove(ctx), remove("test", false))
}

// Refuse fails the test unless a cluster refuses clients quickly, with an error that contains
// want.
func Refuse(t *testing.T, s systems.System, want string) {
	t.Helper()
	began := time.Now()
	err := Use(t, s)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v: want %q", err, want)
	}
	t.Logf("after %v: %v", time.Since(began).Round(time.Millisecond), err)
}
