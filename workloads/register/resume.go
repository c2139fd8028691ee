package register

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// Resume makes the workload go on with the registers of an earlier run, which has recorded some events.
func (w *Workload) Resume(earlier []histories.Event) {
	for _, e := range earlier {
		w.keys = max(w.keys, workloads.KeyNumber(e.Key)+1)
		if _, hasVersion := e.Version.Get(); hasVersion {
			w.versions = true
		}
	}
	w.value.Store(workloads.NextNumber(earlier))
	if resume := w.system.DataAbilities().Resume; resume != nil {
		keys := make([]string, w.keys)
		for k := range keys {
			keys[k] = workloads.KeyName(k)
		}
		resume(keys)
	}
}

// Probe writes the last register once some nodes serve. They all read it before, since the write would hide the loss
// of an earlier one. The node suspect, if it is among them, reads all registers. Probe must follow Resume.
func (w *Workload) Probe(ctx context.Context, running []string, suspect string) error {
	isRunning := func(node string) bool { return slices.Contains(running, node) }
	if !w.kind.consumes {
		errs := background.Map(xslices.Filter(w.readingNodes(), isRunning), func(node string) error {
			if node == suspect {
				return w.readBack(ctx, node, 0)
			}
			return w.readBack(ctx, node, w.keys-1)
		})
		if err := errors.Join(errs...); err != nil {
			return err
		}
	}
	write := func(systems.Client) systems.Op {
		return systems.Op{F: w.kind.write, Key: workloads.KeyName(w.keys - 1)}
	}
	return w.load.WriteThroughAny(ctx, w.system.Open, xslices.Filter(w.writingNodes(), isRunning), write)
}

// readBack reads the registers from one on at a node. It repeats a read until the node answers it.
func (w *Workload) readBack(ctx context.Context, node string, first int) error {
	var client systems.Client
	err := workloads.Retry(ctx, func() (err error) {
		client, err = w.system.Open(ctx, node, w.options.Final)
		return err
	})
	if err != nil {
		return err
	}
	defer client.Close()
	sender := w.load.Sender(client, node)
	for k := first; k < w.keys && err == nil; k++ {
		err = workloads.Retry(ctx, func() error {
			o := sender.Send(ctx, systems.Op{F: w.kind.read, Key: workloads.KeyName(k), Path: w.options.Final})
			if o.Type == histories.OK || errors.Is(o.Err, systems.ErrNoRegister) {
				return nil
			}
			return fmt.Errorf("a read at %s: %w", node, o.Err)
		})
	}
	return err
}

// Reconnect takes the place of Setup after Resume, once all nodes run. It prepares Settle and Final.
func (w *Workload) Reconnect(ctx context.Context) error {
	w.options.Clients = 1
	if err := w.open(ctx); err != nil {
		return err
	}
	w.borrowReaders()
	return nil
}
