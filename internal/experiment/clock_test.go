package experiment

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

// slowToConnect is a fake whose clients take a while to connect.
type slowToConnect struct {
	*fake
	refusal error
	running *slowRunning
}

type slowRunning struct {
	*fakeRunning
	refusal   error
	connected time.Time // the last client
}

func (r *slowRunning) Abilities() systems.ClusterAbilities {
	can := r.fakeRunning.Abilities()
	can.Registers = r.Registers
	return can
}

func (s *slowToConnect) Start(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (systems.Running, error) {
	running, err := s.fake.Start(ctx, p, dir, needs)
	s.running = &slowRunning{fakeRunning: running.(*fakeRunning), refusal: s.refusal}
	return s.running, err
}

func (r *slowRunning) Registers(_, _ string) systems.Registers { return r }

func (r *slowRunning) Open(ctx context.Context, node, path string) (systems.Client, error) {
	if r.refusal != nil {
		return nil, r.refusal
	}
	if r.isFirstUse() {
		time.Sleep(200 * time.Millisecond)
		r.mu.Lock()
		r.connected = time.Now()
		r.mu.Unlock()
	}
	return r.fakeRunning.Open(ctx, node, path)
}

func (r *slowRunning) isFirstUse() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.connected.IsZero()
}

func TestTimesCountFromTheStartOfTheLoad(t *testing.T) {
	s := &slowToConnect{fake: &fake{}}
	x := New(s)
	x.Store = runtest.Store(t)
	r, err := Run(t.Context(), x, Watch{})
	must(t, err)
	info := r.Run.Info
	if info.HistoryBegan.Before(s.running.connected) || info.LoadBegan != 0 {
		t.Errorf("clients connected at %v, the history began at %v, and the load %v later", s.running.connected, info.HistoryBegan, info.LoadBegan)
	}
	text, err := os.ReadFile(r.Run.Path(runs.InfoFile))
	must(t, err)
	if !strings.Contains(string(text), `"load_began_ns": 0`) {
		t.Errorf("run.json lacks load_began_ns: %s", text)
	}
	h, err := r.Run.History()
	must(t, err)
	if created := h.Operations[0]; created.Return != 0 {
		t.Errorf("the first key was created at %v", time.Duration(created.Return))
	}
	last := time.Duration(h.Operations[len(h.Operations)-1].Call)
	if last < x.Load || last > info.Ended.Sub(info.HistoryBegan) {
		t.Errorf("the last read was at %v, in a run from %v to %v", last, info.HistoryBegan, info.Ended)
	}
}

func TestARunThatFailsBeforeItsLoadSaysWhenItsTimesBegin(t *testing.T) {
	refusal := errors.New("no such user")
	x := New(&slowToConnect{fake: &fake{}, refusal: systems.Lasting(refusal)})
	x.Store = runtest.Store(t)
	r, err := Run(t.Context(), x, Watch{})
	if !errors.Is(err, refusal) || r.Run.Info.HistoryBegan.IsZero() {
		t.Errorf("the history began at %v: %v", r.Run.Info.HistoryBegan, err)
	}
}
