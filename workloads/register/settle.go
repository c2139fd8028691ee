package register

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// errTolerableDifference is a difference that is waited out, but may stay in a system that has settled. A path may
// promise nothing, and a node that serves one path may refuse another in its new role.
var errTolerableDifference = errors.New("some reads are refused, or differ on a path that promises nothing")

// Settle reads every register on every node and path until all return the same version, or the
// same value if there are no versions, and that has lasted. If the time is up, it returns the remaining
// difference.
func (w *Workload) Settle(ctx context.Context) error {
	err := w.agreement.Await(ctx)
	if errors.Is(err, errTolerableDifference) {
		return ctx.Err()
	}
	return err
}

// registerState is what a read shows about the progress of a node.
type registerState struct {
	version histories.Version
	value   histories.Value
}

// equals compares versions, or values if a path returns no versions.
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

// readerView is what one reader sees.
type readerView struct {
	workloads.Agent
	states  map[int]registerState // by key
	servers []string              // the nodes that answered
	// failure and refusal are why states are missing. A refusal came at once, on the path of a borrowed reader.
	failure, refusal error
}

// checkAgreement queries every node once and returns the common state, or the difference. Elements that can only be
// removed are removed, until nothing is left.
func (w *Workload) checkAgreement(ctx context.Context) (string, error) {
	if w.kind.consumes {
		return "", w.drainQueues(ctx)
	}
	views := w.readAllViews(ctx)
	var failures []error
	var firstDifference, tolerated error
	for i, v := range views {
		difference := w.findDifference(views[0], v)
		mayDiffer := i >= len(w.finals) && slices.Contains(w.options.Unpromised, v.Path)
		nodeIsUp := slices.ContainsFunc(views, func(other readerView) bool { return slices.Contains(other.servers, v.Node) })
		switch {
		case cmp.Or(v.failure, v.refusal, difference) == nil:
		case mayDiffer:
			tolerated = errTolerableDifference
		case v.failure != nil, v.refusal != nil && !nodeIsUp:
			failures = append(failures, cmp.Or(v.failure, v.refusal))
		case difference != nil:
			firstDifference = cmp.Or(firstDifference, difference)
		default:
			tolerated = errTolerableDifference
		}
	}
	return fmt.Sprint(views[0].states), cmp.Or(errors.Join(failures...), firstDifference, tolerated)
}

// agreeOnAnotherPath reports whether all nodes answer, and agree on the path of some borrowed readers. The
// cluster then works, and a replica that is behind is for the run to judge, whichever path comes first.
func (w *Workload) agreeOnAnotherPath(ctx context.Context) bool {
	if w.kind.consumes || len(w.borrowed) == 0 {
		return false
	}
	views := w.readAllViews(ctx)
	isIncomplete := func(v readerView) bool { return len(v.states) < w.keys }
	borrowed := views[len(w.finals):]
	othersAgree := func(first readerView) bool {
		return !slices.ContainsFunc(borrowed, func(v readerView) bool {
			return v.Path == first.Path && (isIncomplete(v) || w.findDifference(first, v) != nil)
		})
	}
	return !slices.ContainsFunc(views[:len(w.finals)], isIncomplete) && slices.ContainsFunc(borrowed, othersAgree)
}

// readAllViews returns the views of finalReaders.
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

// findDifference returns the first difference among the registers that both readers have seen.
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

// readView reads every register without recording that.
func (w *Workload) readView(ctx context.Context, reader workloads.Agent) readerView {
	v := readerView{Agent: reader, states: map[int]registerState{}}
	borrowed, isBorrowed := reader.Client.(*borrowedClient)
	timedOut := false
	send := func(op systems.Op) systems.Outcome {
		ctx, cancel := context.WithTimeout(ctx, w.load.Patience())
		defer cancel()
		o := reader.Client.Invoke(ctx, op)
		deadline, _ := ctx.Deadline() // a connection may notice it before ctx does
		timedOut = time.Until(deadline) <= 0
		return o
	}
	for k := range w.keys {
		o := w.readFromOwnNode(reader, k, send)
		if o.Type != histories.OK && k > 0 { // the node has answered before, so its answers are kept
			o = w.readFromOwnNode(reader, k, send)
		}
		if o.Type == histories.OK {
			v.states[k] = registerState{o.Version, o.Value}
			v.servers = append(v.servers, cmp.Or(o.Node, reader.Node))
			continue
		}
		err := fmt.Errorf("%s of %s on %s: %w", reader.Path, workloads.KeyName(k), reader.Node, o.Err)
		switch {
		case wasNeverServed(reader.Client):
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

// drainQueues removes everything that is left, and records it.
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
