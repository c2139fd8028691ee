package register

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// This file waits for the nodes to agree on all registers, before the run makes its final reads
// (final.go). It reads through the same clients as the final reads, but does not record these reads
// in the history.
//
// There is one such reader for each node and read path, which is a way to read, such as ZooKeeper's
// get or sync. A reader is either dedicated, and then must succeed, or borrowed from the ordinary
// load, and then may be on a path that its node does not serve.

// errTolerableDifference is a difference that Settle waits out, but does not report if it remains.
// A path may promise no consistency at all, and a node whose role has changed may now refuse a path
// that it used to serve.
var errTolerableDifference = errors.New("some reads are refused, or differ on a path that promises nothing")

// Settle reads every register on every node and path until all return the same version, or the same
// value if there are no versions, and that agreement has lasted for a while. If the time is up, it
// returns the remaining difference as an error.
func (w *Workload) Settle(ctx context.Context) error {
	err := w.agreement.Await(ctx)
	if errors.Is(err, errTolerableDifference) {
		return ctx.Err()
	}
	return err
}

// registerState is the result of one read.
type registerState struct {
	version histories.Version
	value   histories.Value
}

// equals compares versions if both reads have one, and otherwise values.
func (s registerState) equals(other registerState) bool {
	_, known := s.version.Get()
	_, otherKnown := other.version.Get()
	if known && otherKnown {
		return s.version == other.version
	}
	return s.value == other.value
}

func (s registerState) String() string {
	if _, known := s.version.Get(); known {
		return "version " + s.version.String()
	}
	return "value " + s.value.String()
}

// readerView has the results of one reader's reads of all registers.
type readerView struct {
	workloads.Agent
	states  map[int]registerState // by the register's index
	servers []string              // the nodes that answered
	// failure and refusal say why states are missing. A refusal is an error that a borrowed reader
	// got at once, for a key that it could read before. A failure is a timeout, or any error of a
	// dedicated reader.
	failure, refusal error
}

// checkAgreement reads all registers once with every reader. It returns the first reader's state as
// text, and an error unless all readers agree. Failed reads take precedence in that error, then the
// first difference, and then errTolerableDifference.
//
// If the registers are queues, they cannot be compared, since reading removes their elements. They
// are drained instead.
func (w *Workload) checkAgreement(ctx context.Context) (string, error) {
	if w.kind.consumes {
		return "", w.drainQueues(ctx)
	}
	views := w.readAllViews(ctx)
	var failures []error
	var firstDifference, tolerated error
	for i, v := range views {
		difference := w.findDifference(views[0], v)
		isBorrowed := i >= len(w.finals) // the dedicated readers, w.finals, come first
		mayDiffer := isBorrowed && slices.Contains(w.options.Unpromised, v.Path)
		nodeIsUp := slices.ContainsFunc(views, func(other readerView) bool { return slices.Contains(other.servers, v.Node) })
		switch {
		case cmp.Or(v.failure, v.refusal, difference) == nil:
			// This reader agrees with the first one.
		case mayDiffer: // the path promises no consistency
			tolerated = errTolerableDifference
		case v.failure != nil, v.refusal != nil && !nodeIsUp:
			// A refusal counts as a failure if the node has answered no reader at all.
			failures = append(failures, cmp.Or(v.failure, v.refusal))
		case difference != nil:
			firstDifference = cmp.Or(firstDifference, difference)
		default: // the node is up, and refuses only this path
			tolerated = errTolerableDifference
		}
	}
	return fmt.Sprint(views[0].states), cmp.Or(errors.Join(failures...), firstDifference, tolerated)
}

// agreeOnAnotherPath reports whether every dedicated reader gets an answer for every register, and
// the borrowed readers of at least one path agree. Setup then starts the run although the nodes
// disagree on the path of the dedicated readers. The cluster evidently works, so a replica that is
// behind is a finding for the checker, and no reason to refuse the run.
func (w *Workload) agreeOnAnotherPath(ctx context.Context) bool {
	if w.kind.consumes || len(w.borrowed) == 0 {
		return false
	}
	views := w.readAllViews(ctx)
	isIncomplete := func(v readerView) bool { return len(v.states) < w.keys }
	dedicated := views[:len(w.finals)]
	borrowed := views[len(w.finals):]
	agreesWithItsPath := func(reference readerView) bool {
		disagrees := func(v readerView) bool {
			return v.Path == reference.Path && (isIncomplete(v) || w.findDifference(reference, v) != nil)
		}
		return !slices.ContainsFunc(borrowed, disagrees)
	}
	return !slices.ContainsFunc(dedicated, isIncomplete) && slices.ContainsFunc(borrowed, agreesWithItsPath)
}

// readAllViews calls readView for all of finalReaders in parallel, and returns the views in that
// order.
func (w *Workload) readAllViews(ctx context.Context) []readerView {
	readers := w.finalReaders()
	views := make([]readerView, len(readers))
	var wait sync.WaitGroup
	for i, reader := range readers {
		wait.Go(func() { views[i] = w.readView(ctx, reader) })
	}
	wait.Wait()
	return views
}

// findDifference returns an error for the first register that both readers have read, with
// different results.
func (w *Workload) findDifference(first, second readerView) error {
	for k := range w.keys {
		a, inFirst := first.states[k]
		b, inSecond := second.states[k]
		if inFirst && inSecond && !a.equals(b) {
			return fmt.Errorf("%s of %s is at %v on %s, %s at %v on %s", first.Path, workloads.KeyName(k), a, first.Node, second.Path, b, second.Node)
		}
	}
	return nil
}

// readView reads every register with one reader, without recording the reads.
func (w *Workload) readView(ctx context.Context, reader workloads.Agent) readerView {
	v := readerView{Agent: reader, states: map[int]registerState{}}
	borrowed, isBorrowed := reader.Client.(*borrowedClient)
	timedOut := false
	send := func(op systems.Op) systems.Outcome {
		ctx, cancel := context.WithTimeout(ctx, w.load.Patience()) // the timeout of one operation
		defer cancel()
		o := reader.Client.Invoke(ctx, op)
		// Do not use ctx.Err, since a connection may notice the deadline before ctx does.
		deadline, _ := ctx.Deadline()
		timedOut = time.Until(deadline) <= 0
		return o
	}
	for k := range w.keys {
		o := w.readFromOwnNode(reader, k, send)
		// Retry once after the first register, so that one error does not waste the earlier reads.
		if o.Type != histories.OK && k > 0 {
			o = w.readFromOwnNode(reader, k, send)
		}
		if o.Type == histories.OK {
			v.states[k] = registerState{o.Version, o.Value}
			v.servers = append(v.servers, cmp.Or(o.Node, reader.Node))
			continue
		}
		err := fmt.Errorf("%s of %s on %s: %w", reader.Path, workloads.KeyName(k), reader.Node, o.Err)
		switch {
		case wasNeverServed(reader.Client): // the node does not serve this path, which is no error
			return v
		case !isBorrowed || timedOut:
			v.failure = err
			return v
		case borrowed.servedKeys[workloads.KeyName(k)]:
			v.refusal = err
		}
	}
	return v
}

// drainQueues reads each queue until it is empty. These reads are recorded, since they remove
// elements.
func (w *Workload) drainQueues(ctx context.Context) error {
	f := w.finals[0]
	sender := w.load.Sender(f.Client, f.Node)
	for k := range w.keys {
		for {
			o := sender.Send(ctx, systems.Op{F: w.kind.read, Key: workloads.KeyName(k), Path: f.Path})
			if o.Type != histories.OK {
				return fmt.Errorf("taking what is left of %s on %s: %w", workloads.KeyName(k), f.Node, o.Err)
			}
			if o.Value.IsNil() {
				break
			}
		}
	}
	return nil
}
