package hashicorp

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
	"github.com/spf13/afero"

	"example.com/in-process/journal"
)

// storage is in memory, with a journal of all its changes. It implements raft.LogStore, raft.StableStore and
// raft.SnapshotStore.
type storage struct {
	raft.StableStore
	snapshot atomic.Pointer[snapshot]
	journal  *journal.Journal[change]

	mu  sync.Mutex
	log []raft.Log // by index
}

// change is one call of a storage.
type change struct {
	Logs     []*raft.Log `json:",omitempty"`
	Delete   *[2]uint64  `json:",omitempty"`
	Key      []byte      `json:",omitempty"`
	Value    []byte      `json:",omitempty"`
	Number   *uint64     `json:",omitempty"`
	Snapshot *snapshot   `json:",omitempty"`
}

type snapshot struct {
	Meta raft.SnapshotMeta
	Data []byte
}

func openStorage(files afero.Fs) (s *storage, err error) {
	s = &storage{StableStore: raft.NewInmemStore()}
	s.journal, err = journal.Open(files, "journal", s.applyChange)
	return s, err
}

func (s *storage) applyChange(c change) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case c.Logs != nil:
		for _, entry := range c.Logs {
			s.log = append(s.log[:s.logPosition(entry.Index)], *entry)
		}
	case c.Delete != nil:
		s.log = slices.Delete(s.log, s.logPosition(c.Delete[0]), s.logPosition(c.Delete[1]+1))
	case c.Number != nil:
		return s.StableStore.SetUint64(c.Key, *c.Number)
	case c.Key != nil:
		return s.StableStore.Set(c.Key, c.Value)
	case c.Snapshot != nil:
		if old := s.snapshot.Load(); old == nil || old.Meta.Index <= c.Snapshot.Meta.Index {
			s.snapshot.Store(c.Snapshot)
		}
	}
	return nil
}

// logPosition returns where in the log an index is, or would be.
func (s *storage) logPosition(index uint64) int {
	return sort.Search(len(s.log), func(i int) bool { return s.log[i].Index >= index })
}

func (s *storage) GetLog(index uint64, entry *raft.Log) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := s.logPosition(index)
	if i == len(s.log) || s.log[i].Index != index {
		return raft.ErrLogNotFound
	}
	*entry = s.log[i]
	return nil
}

func (s *storage) FirstIndex() (uint64, error) {
	first, _ := s.indexRange()
	return first, nil
}

func (s *storage) LastIndex() (uint64, error) {
	_, last := s.indexRange()
	return last, nil
}

func (s *storage) indexRange() (first, last uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.log) == 0 {
		return 0, 0
	}
	return s.log[0].Index, s.log[len(s.log)-1].Index
}

// persistAndApply writes a change to the journal, and applies it. It ends the process if the disk fails.
func (s *storage) persistAndApply(c change) error {
	if err := s.journal.Add(c); err != nil {
		panic(err)
	}
	return s.applyChange(c)
}

func (s *storage) StoreLog(log *raft.Log) error     { return s.StoreLogs([]*raft.Log{log}) }
func (s *storage) StoreLogs(logs []*raft.Log) error { return s.persistAndApply(change{Logs: logs}) }
func (s *storage) DeleteRange(from, to uint64) error {
	return s.persistAndApply(change{Delete: &[2]uint64{from, to}})
}
func (s *storage) Set(key, value []byte) error {
	return s.persistAndApply(change{Key: key, Value: value})
}

func (s *storage) SetUint64(key []byte, n uint64) error {
	return s.persistAndApply(change{Key: key, Number: &n})
}

// IsMonotonic is asked when the library installs a snapshot. If it is true, the whole log is dropped. Raft wants that
// only if the log does not continue the snapshot, and a constant answer goes wrong in the other case. See
// docs/results/bugs.md#published-bugs-in-virtual-time.
func (s *storage) IsMonotonic() bool { return !s.logContinuesSnapshot() }

func (s *storage) logContinuesSnapshot() bool {
	last := s.snapshot.Load()
	if last == nil {
		return true
	}
	var entry raft.Log
	if s.GetLog(last.Meta.Index, &entry) == nil {
		return entry.Term == last.Meta.Term
	}
	first, _ := s.indexRange()
	return first == last.Meta.Index+1
}

func (s *storage) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	id := fmt.Sprint(term, "-", index)
	return &sink{storage: s, meta: raft.SnapshotMeta{Version: version, ID: id, Index: index, Term: term, Configuration: members, ConfigurationIndex: membersIndex}}, nil
}

func (s *storage) List() ([]*raft.SnapshotMeta, error) {
	if last := s.snapshot.Load(); last != nil {
		return []*raft.SnapshotMeta{&last.Meta}, nil
	}
	return nil, nil
}

func (s *storage) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	last := s.snapshot.Load()
	if last == nil || last.Meta.ID != id {
		return nil, nil, errors.New("there is no snapshot " + id)
	}
	return &last.Meta, io.NopCloser(bytes.NewReader(last.Data)), nil
}

// sink implements raft.SnapshotSink.
type sink struct {
	bytes.Buffer
	storage *storage
	meta    raft.SnapshotMeta
}

func (s *sink) ID() string    { return s.meta.ID }
func (s *sink) Cancel() error { return nil }

func (s *sink) Close() error {
	s.meta.Size = int64(s.Len())
	return s.storage.persistAndApply(change{Snapshot: &snapshot{s.meta, s.Bytes()}})
}
