// Package hashicorp is a key-value store on github.com/hashicorp/raft. It knows nothing of stalemate.
package hashicorp

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/spf13/afero"
)

// Config is where a node runs. Names are also addresses.
type Config struct {
	Name     string
	Peers    []string
	Listener net.Listener
	Dial     func(ctx context.Context, network, address string) (net.Conn, error)
	Files    afero.Fs
	Log      io.Writer
}

// Store is one node.
type Store struct {
	Raft  *raft.Raft
	state state
	// caughtUp is the last term in which this node, as the leader, has applied all that came before.
	caughtUp atomic.Uint64
}

// Open starts a node, which runs until ctx is over. It has the library's default timeouts.
func Open(ctx context.Context, c Config) (*Store, error) {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(c.Name)
	config.Logger = hclog.New(&hclog.LoggerOptions{Output: c.Log, DisableTime: true})
	config.SnapshotInterval = 2 * time.Second // so that short trials have snapshots
	config.SnapshotThreshold = 30
	config.TrailingLogs = 10
	disk, err := openStorage(c.Files)
	if err != nil {
		return nil, err
	}
	s := &Store{state: state{data: map[string]string{}}}
	transport := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: stream{c.Listener, c.Dial}, MaxPool: 3, Timeout: 10 * time.Second, Logger: config.Logger,
		MaxRPCsInFlight: 1, // a pipeline may deadlock: see issue 612 of hashicorp/raft
	})
	context.AfterFunc(ctx, func() { _ = transport.Close() })
	if s.Raft, err = raft.NewRaft(config, &s.state, disk, disk, disk, transport); err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { s.Raft.Shutdown() })
	var members raft.Configuration
	for _, name := range append([]string{c.Name}, c.Peers...) {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name)})
	}
	if last, _ := disk.LastIndex(); last == 0 && disk.snapshot.Load() == nil && c.Name < slices.Min(c.Peers) {
		return s, s.Raft.BootstrapCluster(members).Error()
	}
	return s, nil
}

// stream implements raft.StreamLayer.
type stream struct {
	net.Listener
	dial func(ctx context.Context, network, address string) (net.Conn, error)
}

func (s stream) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.dial(ctx, "tcp", string(address))
}

// Put writes a value. If the error is raft.ErrNotLeader, the write has not happened.
func (s *Store) Put(key, value string) error {
	command, err := json.Marshal([2]string{key, value})
	if err != nil {
		return err
	}
	return s.Raft.Apply(command, 0).Error()
}

// Get reads once a majority has accepted an entry of this leader. That is linearizable.
func (s *Store) Get(key string) (string, error) {
	if err := s.Raft.Barrier(0).Error(); err != nil {
		return "", err
	}
	return s.state.get(key), nil
}

// GetIfLeader asks a majority only once in each term, and then trusts that it still leads. That is tempting,
// since the library makes a leader step down when its lease ends. But it is wrong: a leader that waits for
// its disk does not look at its lease.
func (s *Store) GetIfLeader(key string) (string, error) {
	term := s.Raft.CurrentTerm()
	if s.Raft.State() == raft.Leader && s.caughtUp.Load() == term {
		return s.state.get(key), nil
	}
	value, err := s.Get(key)
	if err == nil {
		s.caughtUp.Store(term)
	}
	return value, err
}

// state implements raft.FSM.
type state struct {
	mu   sync.Mutex
	data map[string]string
}

func (s *state) get(key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.data[key]
}

func (s *state) Apply(entry *raft.Log) any {
	var command [2]string
	if err := json.Unmarshal(entry.Data, &command); err != nil {
		panic(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.data[command[0]] = command[1]
	return nil
}

func (s *state) Snapshot() (raft.FSMSnapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	text, err := json.Marshal(s.data)
	return fsmSnapshot(text), err
}

func (s *state) Restore(from io.ReadCloser) error {
	data := map[string]string{}
	if err := json.NewDecoder(from).Decode(&data); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.data = data
	return nil
}

// fsmSnapshot implements raft.FSMSnapshot.
type fsmSnapshot []byte

func (f fsmSnapshot) Release() {}

func (f fsmSnapshot) Persist(to raft.SnapshotSink) error {
	_, err := io.Copy(to, bytes.NewReader(f))
	return err
}
