package main

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"sync"

	"github.com/hashicorp/raft"
)

// table is the replicated state. A log entry is a key, a zero byte and a value.
type table struct {
	mu     sync.Mutex
	values map[string]item
}

// item is a value and the index of the entry that wrote it.
type item struct {
	Value string
	Index uint64
}

func encodeEntry(key, value string) []byte { return []byte(key + "\x00" + value) }

func (t *table) get(key string) (item, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	value, found := t.values[key]
	return value, found
}

func (t *table) Apply(l *raft.Log) any {
	t.mu.Lock()
	defer t.mu.Unlock()
	key, value, _ := strings.Cut(string(l.Data), "\x00")
	t.values[key] = item{value, l.Index}
	return nil
}

func (t *table) Snapshot() (raft.FSMSnapshot, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	text, err := json.Marshal(t.values)
	return snapshot(text), err
}

func (t *table) Restore(from io.ReadCloser) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.values)
	return json.NewDecoder(from).Decode(&t.values)
}

type snapshot []byte

func (s snapshot) Persist(to raft.SnapshotSink) error {
	if _, err := to.Write(s); err != nil {
		return errors.Join(err, to.Cancel())
	}
	return to.Close()
}

func (snapshot) Release() {}
