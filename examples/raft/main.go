// Command raftstore is a key-value store on hashicorp/raft with three ways to read from the
// leader. Two of them are common mistakes.
//
//	PUT  /kv/KEY                   write
//	GET  /kv/KEY?read=local        read if this node is the last leader that it has heard of
//	GET  /kv/KEY?read=state        read if raft says that this node leads
//	GET  /kv/KEY?read=verified     read once a majority has confirmed that
//	POST /bootstrap?ID=ADDRESS&…   form a cluster of these nodes
//	GET  /ready                    succeeds once this node knows a leader
package main

import (
	"errors"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	boltstore "github.com/hashicorp/raft-boltdb/v2"
)

const timeout = time.Second

type server struct {
	raft  *raft.Raft
	table table
	leads atomic.Bool // no other leader is known since this node was elected
}

// mayRead returns why this node must not answer a read.
func (s *server) mayRead(how string) error {
	switch how {
	case "local":
		// This keeps reads available during elections. But a leader that is cut off never
		// hears of its successor.
		if s.leads.Load() {
			return nil
		}
	case "state":
		// A leader that is cut off steps down in time. One that was paused still passes this
		// test for a moment when it wakes up, and so does a new one with writes left to apply.
		if s.raft.State() == raft.Leader {
			return nil
		}
	default:
		// A barrier needs a majority, and waits until all earlier writes are applied.
		// VerifyLeader alone would not wait for them.
		return s.raft.Barrier(timeout).Error()
	}
	return raft.ErrNotLeader
}

// followElections keeps leads up to date.
func (s *server) followElections(self raft.ServerID) {
	changes := make(chan raft.Observation)
	s.raft.RegisterObserver(raft.NewObserver(changes, true, nil))
	go func() {
		for change := range changes {
			if o, ok := change.Data.(raft.LeaderObservation); ok && o.LeaderID != "" {
				s.leads.Store(o.LeaderID == self)
			}
		}
	}()
}

func (s *server) read(w http.ResponseWriter, r *http.Request) error {
	if err := s.mayRead(r.FormValue("read")); err != nil {
		return err
	}
	it, found := s.table.get(r.PathValue("key"))
	if !found {
		w.WriteHeader(http.StatusNotFound)
		return nil
	}
	w.Header().Set("Index", strconv.FormatUint(it.Index, 10))
	_, err := io.WriteString(w, it.Value)
	return err
}

func (s *server) write(w http.ResponseWriter, r *http.Request) error {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	applied := s.raft.Apply(encodeEntry(r.PathValue("key"), string(value)), timeout)
	if err := applied.Error(); err != nil {
		return err
	}
	w.Header().Set("Index", strconv.FormatUint(applied.Index(), 10))
	return nil
}

func (s *server) bootstrap(_ http.ResponseWriter, r *http.Request) error {
	var members raft.Configuration
	for id, address := range r.URL.Query() {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(address[0])})
	}
	return s.raft.BootstrapCluster(members).Error()
}

func (s *server) ready(http.ResponseWriter, *http.Request) error {
	if _, id := s.raft.LeaderWithID(); id == "" {
		return errors.New("no leader yet")
	}
	return nil
}

// handle answers with 4xx only if nothing has happened. After any other error, such as lost
// leadership, a write may still be committed.
func handle(pattern string, do func(http.ResponseWriter, *http.Request) error) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		switch err := do(w, r); {
		case errors.Is(err, raft.ErrNotLeader):
			http.Error(w, err.Error(), http.StatusMisdirectedRequest)
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
}

func (s *server) start(id, dir, listen, advertise string) error {
	advertised, err := net.ResolveTCPAddr("tcp", advertise)
	if err != nil {
		return err
	}
	transport, err := raft.NewTCPTransport(listen, advertised, 2, timeout, os.Stderr)
	if err != nil {
		return err
	}
	disk, err := boltstore.NewBoltStore(filepath.Join(dir, "raft.db"))
	if err != nil {
		return err
	}
	snapshots, err := raft.NewFileSnapshotStore(dir, 1, os.Stderr)
	if err != nil {
		return err
	}
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(id)
	s.raft, err = raft.NewRaft(config, &s.table, disk, disk, snapshots, transport)
	return err
}

func main() {
	var (
		id        = flag.String("id", "", "name of this node")
		dir       = flag.String("dir", ".", "folder for its data")
		clients   = flag.String("http", "", "port for clients")
		peers     = flag.String("raft", "", "port for other nodes")
		advertise = flag.String("advertise", "", "port that other nodes dial")
	)
	flag.Parse()
	const host = "127.0.0.1:"
	s := &server{table: table{values: map[string]item{}}}
	if err := s.start(*id, *dir, host+*peers, host+*advertise); err != nil {
		log.Fatal(err)
	}
	s.followElections(raft.ServerID(*id))
	handle("GET /kv/{key}", s.read)
	handle("PUT /kv/{key}", s.write)
	handle("POST /bootstrap", s.bootstrap)
	handle("GET /ready", s.ready)
	log.Fatal(http.ListenAndServe(host+*clients, nil))
}
