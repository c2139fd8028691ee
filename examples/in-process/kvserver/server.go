// Package kvserver is a key-value server on hashicorp/raft that knows nothing of tests. It opens its own
// sockets, keeps its log in bbolt, prints to standard error, and cannot be stopped.
package kvserver

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

const (
	raftPort = ":7000"
	httpPort = ":8000"
	timeout  = 2 * time.Second
)

// Serve runs the member on a host, until it fails. members found the cluster. Without any, it waits to be added to one.
func Serve(host string, members []string, dir string) error {
	s := &server{values: map[string]string{}}
	if err := s.joinCluster(host, members, dir); err != nil {
		return err
	}
	routes := http.NewServeMux()
	routes.HandleFunc("GET /{key}", s.atLeader(s.get))
	routes.HandleFunc("PUT /{key}", s.atLeader(s.put))
	routes.HandleFunc("PUT /members/{host}", s.atLeader(s.addMember))
	routes.HandleFunc("DELETE /members/{host}", s.atLeader(s.removeMember))
	return http.ListenAndServe(httpPort, routes)
}

type server struct {
	raft *raft.Raft

	mu     sync.Mutex
	values map[string]string
}

func (s *server) joinCluster(host string, members []string, dir string) error {
	own, err := net.ResolveTCPAddr("tcp", host+raftPort)
	if err != nil {
		return err
	}
	transport, err := raft.NewTCPTransport(raftPort, own, 3, timeout, os.Stderr)
	if err != nil {
		return err
	}
	db, err := raftboltdb.NewBoltStore(filepath.Join(dir, "raft.db"))
	if err != nil {
		return err
	}
	snapshots, err := raft.NewFileSnapshotStore(dir, 2, os.Stderr)
	if err != nil {
		return err
	}
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(host)
	config.LogLevel = "info"
	config.SnapshotInterval = 2 * time.Second
	config.SnapshotThreshold = 50
	config.TrailingLogs = 20
	if len(members) > 0 {
		err := raft.BootstrapCluster(config, db, db, snapshots, transport, configurationOf(members))
		if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
			return err
		}
	}
	s.raft, err = raft.NewRaft(config, s, db, db, snapshots, transport)
	return err
}

// atLeader answers 421 at a follower, and 500 if the outcome is unknown.
func (s *server) atLeader(handle func(*http.Request) (string, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if s.raft.State() != raft.Leader {
			http.Error(w, "not the leader", http.StatusMisdirectedRequest)
			return
		}
		answer, err := handle(r)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		_, _ = io.WriteString(w, answer) // the client may have left
	}
}

// get goes through the log, unless the query has read=if-leader.
func (s *server) get(r *http.Request) (string, error) {
	if r.FormValue("read") != "if-leader" {
		if err := s.raft.Barrier(timeout).Error(); err != nil {
			return "", err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values[r.PathValue("key")], nil
}

func (s *server) put(r *http.Request) (string, error) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		return "", err
	}
	entry, _ := json.Marshal(map[string]string{r.PathValue("key"): string(value)}) // strings can be encoded
	return "", s.raft.Apply(entry, timeout).Error()
}

func (s *server) Apply(entry *raft.Log) any {
	s.mu.Lock()
	defer s.mu.Unlock()
	return json.Unmarshal(entry.Data, &s.values)
}

func (s *server) Snapshot() (raft.FSMSnapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return snapshot(maps.Clone(s.values)), nil
}

func (s *server) Restore(from io.ReadCloser) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.values)
	return json.NewDecoder(from).Decode(&s.values)
}

type snapshot map[string]string

func (s snapshot) Persist(to raft.SnapshotSink) error {
	if err := json.NewEncoder(to).Encode(s); err != nil {
		return errors.Join(err, to.Cancel())
	}
	return to.Close()
}

func (snapshot) Release() {}
