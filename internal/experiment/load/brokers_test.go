package load

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// answering is a system with brokers that all answer the same.
type answering struct {
	systems.Running
	answer protocol.Message
	err    error
}

func (a *answering) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{Client: a.Client}
}

func (a *answering) Client(protocol.ID) protocol.Caller { return a }
func (a *answering) Close() error                       { return nil }

func (a *answering) Call(ctx context.Context, _ protocol.ID, _ protocol.Message, timeout time.Duration) (protocol.Message, error) {
	if a.answer != nil || a.err != nil {
		return a.answer, a.err
	}
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(timeout):
		return nil, protocol.ErrTimeout
	}
}

// recorded returns a crowd of clients who each ask once, and its history once that is
// over.
func recorded(brokers *answering, clients int, patience time.Duration) (*brokerWorkload, func() (*histories.History, error)) {
	var file bytes.Buffer
	rec := histories.NewRecorder(&file)
	c := &brokerWorkload{Env: &Env{Recorder: rec, Cluster: systems.WithAbilities(brokers)}}
	asking := func(path string, record func() leadership.Recording) (all []protocol.Client) {
		for i := range clients {
			r := record()
			all = append(all, protocol.Client{ID: protocol.ID(fmt.Sprint("x", i)), Start: func(env protocol.Env) {
				env.After(time.Millisecond, func() {
					r.Invoke(histories.Event{F: "read", Key: histories.String("t-0"), Path: path})
					env.Call("b1", "who leads?", patience, func(_ protocol.Message, err error) {
						if err != nil {
							r.Info(err.Error())
							return
						}
						r.OK(histories.Event{Value: histories.String("b1/0")})
					})
				})
			}})
		}
		return all
	}
	c.working = func(_ leadership.Options, record func() leadership.Recording) ([]protocol.Client, error) {
		return asking("load", record), nil
	}
	c.last = func(_ leadership.Options, record func() leadership.Recording) []protocol.Client {
		return asking("final", record)
	}
	return c, func() (*histories.History, error) {
		if err := rec.Close(); err != nil {
			return nil, err
		}
		return histories.ReadHistory(&file, histories.ReadOptions{Format: histories.JSONL})
	}
}

func TestBrokerWorkloadWorksAndThenReadsOnceMore(t *testing.T) {
	c, history := recorded(&answering{answer: "b1"}, 3, time.Minute)
	must(t, errors.Join(c.Load(t.Context(), time.Second), c.Final(t.Context(), true)))
	h, err := history()
	must(t, err)
	if !h.Whole || len(h.Operations) != 6 || c.Counts().OK != 6 {
		t.Errorf("%d operations, counted %+v, whole: %v", len(h.Operations), c.Counts(), h.Whole)
	}
	if len(h.Faults) != 1 || h.Faults[0].F != "final-reads" {
		t.Fatalf("faults: %v", h.Faults)
	}
	for _, op := range h.Operations {
		if final := h.Paths[op.Path] == "final"; final != (op.Call > h.Faults[0].Time) {
			t.Errorf("an operation of %q at %d, final reads from %d", h.Paths[op.Path], op.Call, h.Faults[0].Time)
		}
	}
}

func TestBrokerWorkloadWithoutClientsIsAnError(t *testing.T) {
	full := errors.New("no clients today")
	c, _ := recorded(&answering{}, 0, 0)
	c.working = func(leadership.Options, func() leadership.Recording) ([]protocol.Client, error) { return nil, full }
	if err := c.Load(t.Context(), time.Second); !errors.Is(err, full) {
		t.Errorf("got %v", err)
	}
}

// An operation that stayed open would seem to wait until the faults have healed, and look like an outage.
func TestBrokerWorkloadThatIsCalledOffRecordsWhenItsClientsGaveUp(t *testing.T) {
	ctx, interrupt := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer interrupt()
	c, history := recorded(&answering{}, 3, time.Hour)
	must(t, c.Load(ctx, time.Hour))
	h, err := history()
	must(t, err)
	if !h.Whole {
		t.Error("the history is cut off")
	}
	for _, op := range h.Operations {
		if op.Outcome != histories.Unknown || h.WaitedUntil(&op) == histories.OpenTime {
			t.Errorf("want an unknown outcome with an end, got %+v", op)
		}
	}
}
