// Package etcdraft is a key-value store on go.etcd.io/raft. It knows nothing of stalemate.
package etcdraft

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spf13/afero"
	"go.etcd.io/raft/v3"

	"example.com/in-process/journal"
)

// Config is where a node runs.
type Config struct {
	Name    string
	Peers   []string
	Packets net.PacketConn
	Addr    func(name string) net.Addr
	Files   afero.Fs
	Log     *log.Logger
}

const (
	tickInterval  = 100 * time.Millisecond
	electionTicks = 10
	snapshotEvery = 50  // entries
	commandLife   = 100 // entries
)

// Store is one node. The goroutine of run owns all but the last two fields.
type Store struct {
	Config
	names   []string // the node with the id 1 first
	ids     []uint64
	node    *raft.RawNode
	storage *raft.MemoryStorage
	journal *journal.Journal[record]

	data                       state
	applied, appliedTerm, term uint64
	snapshotted                uint64
	leads                      bool
	waiting                    map[string]*request // by id

	calls chan func()
	// leading is the term in which it leads, or 0.
	leading atomic.Uint64
}

// state is what the entries have built, and what a snapshot holds.
type state struct {
	Values map[string]string
	// Done has the Expires of each applied command that has not expired, by its ID.
	Done map[string]uint64
}

// record is what one Ready has to make durable.
type record struct {
	Snapshot  *snapshot  `json:",omitempty"`
	Entries   []entry    `json:",omitempty"`
	HardState *hardState `json:",omitempty"`
}

// request is a client's operation that waits.
type request struct {
	ctx  context.Context
	key  string
	done chan response
	// A read is answered once index is applied. That is 0 until the leader has named it.
	isRead bool
	index  uint64
}

type response struct {
	value string
	err   error
}

// command is a write. A follower sends it to its leader in a packet, and a packet may arrive twice. The log then has
// the command twice, and the second would undo later writes. So the nodes remember each command until it expires.
type command struct {
	ID, Key, Value string
	// Expires is the last index at which the command is applied.
	Expires uint64
}

// ErrNotServed says that an operation has not happened.
var ErrNotServed = errors.New("the node cannot serve this now")

// Open starts a node, which runs until ctx is over.
func Open(ctx context.Context, c Config) (s *Store, err error) {
	s = &Store{Config: c, storage: raft.NewMemoryStorage(), waiting: map[string]*request{}, calls: make(chan func())}
	s.names = slices.Sorted(slices.Values(append([]string{c.Name}, c.Peers...)))
	for i := range s.names {
		s.ids = append(s.ids, uint64(i+1))
	}
	if err := s.loadRecord(record{Snapshot: new(firstSnapshot(s.ids))}); err != nil {
		return nil, err
	}
	if s.journal, err = journal.Open(c.Files, "journal", s.loadRecord); err != nil {
		return nil, err
	}
	s.node, err = newNode(&raft.Config{
		ID: s.ids[slices.Index(s.names, c.Name)], ElectionTick: electionTicks, HeartbeatTick: 1, CheckQuorum: true,
		Storage: s.storage, Applied: s.applied, MaxSizePerMsg: 256, MaxInflightMsgs: 16, Logger: &raft.DefaultLogger{Logger: c.Log},
	})
	if err != nil {
		return nil, err
	}
	go s.run(ctx)
	go s.receive(ctx)
	return s, nil
}

// loadRecord puts a record that is durable into memory.
func (s *Store) loadRecord(r record) (err error) {
	if r.Snapshot != nil {
		s.data = state{Values: map[string]string{}, Done: map[string]uint64{}}
		s.applied = indexOf(*r.Snapshot)
		s.snapshotted = s.applied
		err = errors.Join(s.storage.ApplySnapshot(*r.Snapshot), json.Unmarshal((*r.Snapshot).Data, &s.data))
	}
	if r.HardState != nil {
		s.term = termOf(*r.HardState)
		err = errors.Join(err, s.storage.SetHardState(*r.HardState))
	}
	return errors.Join(err, s.storage.Append(r.Entries))
}

func (s *Store) receive(ctx context.Context) {
	for buffer := make([]byte, 64<<10); ; {
		n, _, err := s.Packets.ReadFrom(buffer)
		if err != nil {
			return
		}
		var m message
		must(json.Unmarshal(buffer[:n], &m))
		select {
		case s.calls <- func() { _ = s.node.Step(m) }: // a message may be dropped
		case <-ctx.Done():
		}
	}
}

func (s *Store) run(ctx context.Context) {
	ticks := time.NewTicker(tickInterval)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case call := <-s.calls:
			call()
		case <-ticks.C:
			s.node.Tick()
			s.askAgain()
		}
		for s.node.HasReady() {
			s.handleReady(s.node.Ready())
		}
	}
}

// askAgain repeats the reads that have no index yet, since their messages may be lost.
func (s *Store) askAgain() {
	for id, r := range s.waiting {
		if r.ctx.Err() != nil {
			delete(s.waiting, id)
		} else if r.isRead && r.index == 0 {
			s.node.ReadIndex([]byte(id))
		}
	}
}

func (s *Store) handleReady(ready raft.Ready) {
	s.persistReady(ready)
	if ready.SoftState != nil {
		s.leads = ready.RaftState == raft.StateLeader
	}
	if s.leads {
		s.leading.Store(s.term)
	} else {
		s.leading.Store(0)
	}
	for _, e := range ready.CommittedEntries {
		s.applyEntry(e)
	}
	for _, state := range ready.ReadStates {
		if r := s.waiting[string(state.RequestCtx)]; r != nil && r.index == 0 {
			r.index = state.Index
		}
	}
	for id, r := range s.waiting {
		if r.index != 0 && r.index <= s.applied {
			s.completeRequest(id)
		}
	}
	s.node.Advance(ready)
	for _, m := range ready.Messages {
		s.send(m)
	}
	s.compactLog()
}

func (s *Store) persistReady(ready raft.Ready) {
	r := record{Entries: ready.Entries}
	if !raft.IsEmptySnap(ready.Snapshot) {
		r.Snapshot = &ready.Snapshot
	}
	if !raft.IsEmptyHardState(ready.HardState) {
		r.HardState = &ready.HardState
	}
	if r.Snapshot != nil || r.HardState != nil || len(r.Entries) > 0 {
		must(s.journal.Add(r))
		must(s.loadRecord(r))
	}
}

func (s *Store) send(m message) {
	text, err := json.Marshal(m)
	must(err)
	to, isSnapshot := addressOf(m)
	_, _ = s.Packets.WriteTo(text, s.Addr(s.names[to-1])) // a message may be lost
	if isSnapshot {
		s.node.ReportSnapshot(to, raft.SnapshotFinish)
	}
}

func (s *Store) applyEntry(e entry) {
	s.applied, s.appliedTerm = positionOf(e)
	if len(e.Data) == 0 { // a new leader's first entry
		return
	}
	var c command
	must(json.Unmarshal(e.Data, &c))
	if _, isRepeated := s.data.Done[c.ID]; isRepeated || c.Expires < s.applied {
		return
	}
	maps.DeleteFunc(s.data.Done, func(_ string, expires uint64) bool { return expires < s.applied })
	s.data.Done[c.ID] = c.Expires
	s.data.Values[c.Key] = c.Value
	s.completeRequest(c.ID)
}

func (s *Store) completeRequest(id string) {
	if r := s.waiting[id]; r != nil {
		r.done <- response{value: s.data.Values[r.key]}
		delete(s.waiting, id)
	}
}

// compactLog shortens the log in memory, so that followers that are far behind get a snapshot.
func (s *Store) compactLog() {
	if s.applied < s.snapshotted+snapshotEvery {
		return
	}
	text, err := json.Marshal(s.data)
	must(err)
	_, err = s.storage.CreateSnapshot(s.applied, confStateOf(s.ids), text)
	must(errors.Join(err, s.storage.Compact(s.applied)))
	s.snapshotted = s.applied
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// submitAndWait has the goroutine of run begin a request, and waits for its answer.
func (s *Store) submitAndWait(r *request, begin func(id string) error) (string, error) {
	r.done = make(chan response, 1)
	call := func() {
		id := fmt.Sprint(rand.Uint64())
		s.waiting[id] = r
		if err := begin(id); err != nil {
			r.done <- response{err: fmt.Errorf("%w: %w", ErrNotServed, err)}
			delete(s.waiting, id)
		}
	}
	select {
	case s.calls <- call:
	case <-r.ctx.Done():
		return "", ErrNotServed
	}
	select {
	case a := <-r.done:
		return a.value, a.err
	case <-r.ctx.Done():
		return "", r.ctx.Err()
	}
}

// Leads reports whether the node takes itself for the leader, and in which term.
func (s *Store) Leads() (term uint64, leads bool) {
	term = s.leading.Load()
	return term, term != 0
}

// Put writes a value. A follower passes that on to its leader.
func (s *Store) Put(ctx context.Context, key, value string) error {
	_, err := s.submitAndWait(&request{ctx: ctx, key: key}, func(id string) error {
		text, err := json.Marshal(command{ID: id, Key: key, Value: value, Expires: s.applied + commandLife})
		must(err)
		return s.node.Propose(text)
	})
	return err
}

// Get reads once a majority has confirmed the leader, and this node has applied what that had committed. That
// is linearizable at every node.
func (s *Store) Get(ctx context.Context, key string) (string, error) {
	return s.submitAndWait(&request{ctx: ctx, key: key, isRead: true}, func(id string) error {
		s.node.ReadIndex([]byte(id))
		return nil
	})
}

// GetIfLeader reads at a leader that has applied an entry of its term, and asks nobody. That is tempting, since
// CheckQuorum makes a leader step down without a majority. But it is wrong: the others may elect a successor sooner.
func (s *Store) GetIfLeader(ctx context.Context, key string) (string, error) {
	return s.submitAndWait(&request{ctx: ctx, key: key}, func(id string) error {
		if !s.leads || s.appliedTerm != s.term {
			return errors.New("it does not lead")
		}
		s.completeRequest(id)
		return nil
	})
}
