package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// StoreConfig configures the simulated coordination service. The zero value of a field
// means its default.
type StoreConfig struct {
	// Servers is the number of servers, named s1, s2, …. Default 3.
	Servers int
	// SessionTimeout is the silence after which a session expires. Default 18 s, as in
	// Kafka since 2.5.
	SessionTimeout time.Duration
	// Commit is how long it takes to commit a write that has arrived at a server. Default 2
	// ms with a tail.
	Commit Delay
	// Lag is how long each server then takes to apply the write. Default 1 ms with a longer
	// tail.
	Lag Delay
}

// Store is a model of ZooKeeper. Writes are committed in one order, and each server applies
// them with a lag. A session is connected to one server, which answers reads with what it
// has applied, so reads may be stale. A session gets answers in the order of its requests,
// and never sees an older state than before. A watch fires before its session can see the
// new data.
//
// The ensemble as a whole never fails. Servers can be cut off from the nodes, lag, pause or
// crash, but writes are still committed. To test ZooKeeper itself, use internal/systems/zookeeper.
type Store struct {
	world    *World
	config   StoreConfig
	tree     tree
	log      []Txn
	zxid     int64
	commits  []*commit // all commits, for servers that have to catch up
	servers  []*storeServer
	sessions map[int64]*ensembleSession
	lastID   int64
}

// Txn is one committed write.
type Txn struct {
	Zxid    int64
	At      time.Duration // when it was committed
	By      node.ID       // the node whose session wrote it; empty for writes that are not of a session
	Session int64
	// Expiry reports that this removed the ephemeral nodes of an expired session.
	Expiry  bool
	Changes []Change
}

// Change is a node that a Txn changed, as it was afterwards.
type Change struct {
	Kind node.StoreOpKind // Create, Set or Delete
	Path string
	Data []byte
	Stat node.Stat

	owner int64 // for ephemeral nodes, the session
}

// ensembleSession is what the ensemble knows of a session.
type ensembleSession struct {
	id         int64
	by         node.ID
	conn       *storeConn // its current connection
	heard      time.Duration
	ephemerals []string // sorted
}

func newStore(w *World, config StoreConfig) *Store {
	if config.Servers <= 0 {
		config.Servers = 3
	}
	if config.SessionTimeout <= 0 {
		config.SessionTimeout = 18 * time.Second
	}
	config.Commit = cmp.Or(config.Commit, LogNormal(2*time.Millisecond, 0.5))
	config.Lag = cmp.Or(config.Lag, LogNormal(time.Millisecond, 0.8))
	s := &Store{
		world:    w,
		config:   config,
		tree:     tree{},
		sessions: map[int64]*ensembleSession{},
	}
	s.tree.node("/").revisions = []revision{{exists: true}}
	for i := range config.Servers {
		// This cannot fail: the world has no other hosts yet.
		h, _ := w.addHost(node.ID(fmt.Sprintf("s%d", i+1)))
		server := &storeServer{store: s, host: h, random: w.stream("store server", uint64(i)), watches: map[watchKey][]*watch{}}
		h.server, h.up = server, true
		s.servers = append(s.servers, server)
	}
	return s
}

// Store returns the coordination service, or nil if the world has none.
func (w *World) Store() *Store { return w.store }

// Servers lists the names of the store's servers.
func (s *Store) Servers() []node.ID {
	ids := make([]node.ID, len(s.servers))
	for i, server := range s.servers {
		ids[i] = server.host.id
	}
	return ids
}

// Log returns all committed writes, in order. The caller must not change it.
func (s *Store) Log() []Txn { return s.log }

// Get returns the newest committed state of a node.
func (s *Store) Get(path string) (node.Stat, []byte, bool) {
	r := s.tree.newest(path)
	return r.stat, r.data, r.exists
}

// Init creates a node, and its parents if necessary. All servers apply it at once. Call it
// before the cluster boots.
func (s *Store) Init(path string, data []byte) error {
	if parent := parentOf(path); !s.tree.newest(parent).exists {
		if err := s.Init(parent, nil); err != nil {
			return err
		}
	}
	c := s.commit(nil, []node.StoreOp{{Kind: node.Create, Path: path, Data: data}})
	if c.err != nil {
		return fmt.Errorf("initial state of the store: %w", c.err)
	}
	for _, server := range s.servers {
		server.apply(c)
	}
	return nil
}

// Write commits a write at once, without a session.
func (s *Store) Write(ops ...node.StoreOp) ([]node.Stat, error) {
	c := s.commit(nil, ops)
	if c.err == nil {
		s.spread(c)
	}
	return c.stats, c.err
}

// commit is a write that was committed or refused.
type commit struct {
	zxid    int64
	changes []Change
	stats   []node.Stat
	err     error
	op      *storeOp // the request of a session that it answers, if any
	expired int64    // the session that it ended, if any
}

// commit commits or refuses a write.
func (s *Store) commit(session *ensembleSession, ops []node.StoreOp) *commit {
	c := &commit{}
	txn := Txn{Zxid: s.zxid + 1, At: s.world.now}
	if session != nil {
		txn.By, txn.Session = session.by, session.id
	}
	c.changes, c.stats, c.err = s.tree.multi(ops, txn.Zxid, txn.Session)
	if c.err == nil {
		s.zxid++
	}
	c.zxid = s.zxid
	s.commits = append(s.commits, c)
	if len(c.changes) == 0 {
		return c
	}
	txn.Changes = c.changes
	s.log = append(s.log, txn)
	oldest := s.oldestApplied()
	for _, change := range c.changes {
		s.tree.put(change, c.zxid, oldest)
		owner := s.sessions[change.owner]
		if owner == nil {
			continue
		}
		i, found := slices.BinarySearch(owner.ephemerals, change.Path)
		switch {
		case change.Kind == node.Create && !found:
			owner.ephemerals = slices.Insert(owner.ephemerals, i, change.Path)
		case change.Kind == node.Delete && found:
			owner.ephemerals = slices.Delete(owner.ephemerals, i, i+1)
		}
	}
	return c
}

// oldestApplied returns the newest write that all servers have applied.
func (s *Store) oldestApplied() int64 {
	oldest := s.zxid
	for _, server := range s.servers {
		oldest = min(oldest, server.applied)
	}
	return oldest
}

// spread sends a commit to all servers.
func (s *Store) spread(c *commit) {
	for _, server := range s.servers {
		server.learn(c)
	}
}

// write commits the write of a session, unless the session has ended or has another
// connection now.
func (s *Store) write(op *storeOp) {
	session := s.sessions[op.conn.id]
	if session == nil || session.conn != op.conn {
		return
	}
	c := s.commit(session, op.ops)
	c.op = op
	if c.err != nil {
		// Nothing changed, so only the server that was asked has to know.
		op.conn.server.learn(c)
		return
	}
	s.spread(c)
}

// open creates a new session.
func (s *Store) open(by node.ID) *ensembleSession {
	s.lastID++
	session := &ensembleSession{id: s.lastID, by: by, heard: s.world.now}
	s.sessions[session.id] = session
	s.watchOver(session)
	return session
}

// watchOver expires a session that has been silent for SessionTimeout.
func (s *Store) watchOver(session *ensembleSession) {
	s.world.at(session.heard+s.config.SessionTimeout, func() {
		switch {
		case s.sessions[session.id] != session:
		case s.world.now-session.heard >= s.config.SessionTimeout:
			s.expire(session)
		default:
			s.watchOver(session)
		}
	})
}

// expire ends a session and removes its ephemeral nodes in one write.
func (s *Store) expire(session *ensembleSession) {
	delete(s.sessions, session.id)
	ops := make([]node.StoreOp, len(session.ephemerals))
	for i, path := range session.ephemerals {
		ops[i] = node.StoreOp{Kind: node.Delete, Path: path, Version: node.AnyVersion}
	}
	c := s.commit(session, ops)
	c.expired = session.id
	if len(c.changes) > 0 {
		s.log[len(s.log)-1].Expiry = true
	}
	s.spread(c)
}

// ExpireSession expires a node's session at once. The node learns of it later, from the
// store.
func (s *Store) ExpireSession(of node.ID) {
	for id := int64(1); id <= s.lastID; id++ {
		if session := s.sessions[id]; session != nil && session.by == of {
			s.expire(session)
		}
	}
}
