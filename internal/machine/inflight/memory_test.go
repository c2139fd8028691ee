package inflight

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

var blocking = Request{Node: "n1", Kind: "blocking", Name: "a blocking request", Timeout: 5 * time.Second, MayBlock: true}

// machine is where watches run, one after another or at once. Each has its own gate.
type machine struct {
	*testing.T
	*server
	folder string
}

func onMachine(t *testing.T, name string, test func(m *machine)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			test(&machine{T: t, server: &server{unlocked: make(chan struct{})}, folder: t.TempDir()})
		})
	})
}

func (m *machine) newGate() *Gate {
	folder := m.folder
	return NewWithMemory(Memory{Folder: func() (string, error) { return folder, nil }, IsRequired: true})
}

// watch makes some observations, sends one request, and ends.
func (m *machine) watch(want error, observations ...Observation) {
	m.Helper()
	g := m.newGate()
	defer g.Close()
	for _, o := range observations {
		g.Observe(blocking.Node, o)
	}
	expectError(m.T, g, blocking, m.handle, want)
	if isReported := g.Withholdings() != nil; isReported != errors.Is(want, ErrWithheld) {
		m.Errorf("the withholdings are %v", g.Withholdings())
	}
}

// watchUntilKilled leaves the folder as it is some time after a request was sent. No code of the gate runs after that.
func (m *machine) watchUntilKilled(after time.Duration) {
	g := m.newGate()
	defer g.Close()
	ctx, cancel := context.WithTimeout(m.Context(), after)
	defer cancel()
	if _, err := Send(ctx, g, blocking, m.handle); !errors.Is(err, ErrTimeout) {
		m.Errorf("got %v", err)
	}
	left := m.TempDir()
	if err := os.CopyFS(left, os.DirFS(m.folder)); err != nil {
		m.Fatal(err)
	}
	m.folder = left
}

func (m *machine) expectBlocked(want int32) {
	m.Helper()
	if blocked := m.blocked.Load(); blocked != want {
		m.Errorf("%d handlers are blocked, want %d", blocked, want)
	}
}

func TestWatchesOnOneMachineBlockOneHandler(t *testing.T) {
	onMachine(t, "one after another", func(m *machine) {
		m.watch(ErrTimeout)
		for range 20 {
			time.Sleep(24 * time.Hour)
			m.watch(ErrWithheld)
		}
		m.expectBlocked(1)
	})
	onMachine(t, "at once, at different addresses", func(m *machine) {
		var watches sync.WaitGroup
		for _, address := range []string{"inside", "outside", "proxy"} {
			watches.Go(func() {
				g := m.newGate()
				defer g.Close()
				g.Identify(address, "cluster/broker 1")
				r := blocking
				r.Node = address
				if _, err := Send(m.Context(), g, r, m.handle); !IsUnanswered(err) {
					m.Errorf("got %v", err)
				}
			})
		}
		watches.Wait()
		m.expectBlocked(1)
	})
	onMachine(t, "the first is killed", func(m *machine) {
		m.watchUntilKilled(2 * maxBriefWait)
		time.Sleep(24 * time.Hour)
		m.watch(ErrWithheld)
	})
	onMachine(t, "the record is damaged", func(m *machine) {
		if err := os.WriteFile(filepath.Join(m.folder, "unanswered-n1"), []byte(`{"requ`), 0o600); err != nil {
			m.Fatal(err)
		}
		m.watch(ErrWithheld)
	})
}

func TestWatchesOfAHealthyNodeLeaveNothingBehind(t *testing.T) {
	slowly := func(ctx context.Context) (struct{}, error) {
		time.Sleep(100 * time.Millisecond)
		return struct{}{}, ctx.Err()
	}
	onMachine(t, "they take turns", func(m *machine) {
		var watches sync.WaitGroup
		for range 5 {
			watches.Go(func() {
				g := m.newGate()
				defer g.Close()
				expectError(m.T, g, blocking, slowly, nil)
			})
		}
		watches.Wait()
	})
	onMachine(t, "one is interrupted during a request", func(m *machine) {
		g := m.newGate()
		ctx, cancel := context.WithTimeout(m.Context(), time.Millisecond)
		defer cancel()
		if _, err := Send(ctx, g, blocking, slowly); !errors.Is(err, ErrTimeout) {
			m.Errorf("got %v", err)
		}
		g.Close()
		close(m.unlocked)
		m.watch(nil)
	})
	onMachine(t, "the answer comes late", func(m *machine) {
		g := m.newGate()
		defer g.Close()
		expectError(m.T, g, blocking, m.handle, ErrTimeout)
		m.watch(ErrWithheld)
		close(m.unlocked)
		synctest.Wait()
		m.watch(nil)
	})
}

func TestARequestWhoseWatchWasKilledAtOnceIsRepeatedOnlyOnce(t *testing.T) {
	onMachine(t, "it was answered", func(m *machine) {
		m.watchUntilKilled(time.Millisecond)
		close(m.unlocked)
		m.watch(ErrWithheld)
		time.Sleep(briefRecordLifetime)
		m.watch(nil)
	})
	onMachine(t, "it hangs", func(m *machine) {
		m.watchUntilKilled(time.Millisecond)
		time.Sleep(briefRecordLifetime)
		m.watchUntilKilled(time.Millisecond)
		time.Sleep(24 * time.Hour)
		m.watch(ErrWithheld)
	})
}

func TestOnlyEvidenceEndsARecord(t *testing.T) {
	type terms = map[string]string
	knowing := func(all terms) Observation { return Observation{AllTerms: func() terms { return all }} }
	leading := Observation{Position: 7, Leaderships: terms{"a": "1", "b": "1"}}
	stuck := Observation{Position: 7, IsStuck: true}
	for name, test := range map[string]struct {
		later []Observation
		want  error
	}{
		"nothing has changed":            {[]Observation{knowing(terms{"a": "1", "b": "1"})}, ErrWithheld},
		"one leadership has moved":       {[]Observation{knowing(terms{"a": "2", "b": "1"})}, ErrWithheld},
		"another login sees none":        {[]Observation{knowing(terms{"c": "5"})}, ErrWithheld},
		"it has restarted":               {[]Observation{knowing(terms{}), knowing(terms{"a": "2", "b": "3"})}, nil},
		"it advances, and was not stuck": {[]Observation{{Position: 8}, {Position: 9}}, ErrWithheld},
		"it is still stuck":              {[]Observation{stuck, {Position: 7}, {Position: -1}}, ErrWithheld},
		"it was stuck, and has gone on":  {[]Observation{stuck, {Position: 7}, {Position: 8}}, nil},
	} {
		onMachine(t, name, func(m *machine) {
			m.watch(ErrTimeout, leading)
			close(m.unlocked)
			m.watch(test.want, test.later...)
		})
	}
	onMachine(t, "what happened while the request waited is no evidence", func(m *machine) {
		g := m.newGate()
		g.Observe(blocking.Node, leading)
		expectError(m.T, g, blocking, m.handle, ErrTimeout)
		g.Observe(blocking.Node, Observation{Leaderships: terms{"a": "2"}})
		g.Close()
		m.watch(ErrWithheld, knowing(terms{"a": "2", "b": "2"}))
	})
}

func TestAWatchThatCannotRemember(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	t.Setenv(FolderVariable, missing)
	for isRequired, want := range map[bool]error{true: ErrWithheld, false: nil} {
		g := NewWithMemory(Memory{Folder: UserFolder, IsRequired: isRequired})
		expectError(t, g, blocking, answer, want)
		expectError(t, g, cheap, answer, nil)
		withheld := g.Withholdings()
		if isNamed := len(withheld) == 1 && strings.Contains(withheld[0].Reason, missing); isNamed != isRequired {
			t.Errorf("required: %t; the withholdings are %v", isRequired, withheld)
		}
		g.Close()
	}
}
