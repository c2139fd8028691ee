package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// DefaultSession is the session timeout that clients ask for. A client leaves a
// silent server after two thirds of it and would then miss what that server says when
// it wakes up, so it is far longer than any pause.
const DefaultSession = 60 * time.Second

// Registers are the znodes that one run works on: one per key, under the run's own
// root, so that runs on the same ensemble do not interfere.
type Registers struct {
	servers []Server
	root    string
	timeout time.Duration
	access  login

	mu     sync.Mutex
	acl    []zk.ACL // of all znodes
	keys   []string
	noops  int
	caches systems.PerNode[*cache]
	turns  map[Server]*reconnectLimiter // does not change
}

// Server is a server's name and the address at which it accepts clients.
type Server struct{ Name, Address string }

// NewRegisters names the znodes of a run; run must be unique on the ensemble and
// valid in a znode's name. It sends nothing to the servers yet.
func NewRegisters(servers []Server, run string, session time.Duration) *Registers {
	if session <= 0 {
		session = DefaultSession
	}
	shared := map[Server]*reconnectLimiter{}
	for _, s := range servers {
		shared[s] = new(reconnectLimiter)
	}
	return &Registers{
		turns:   shared,
		servers: servers,
		root:    "/stalemate-" + run,
		timeout: session,
		acl:     zk.WorldACL(zk.PermAll),
	}
}

// use makes clients log in and work below a path of the ensemble, which has to exist. Only the
// user that creates a znode may then read and write it.
func (r *Registers) use(access login, path string) {
	r.access, r.root = access, path+r.root
	switch {
	case access.requiresSASL:
		r.acl = zk.AuthACL(zk.PermAll)
	case access.User != "":
		r.acl = zk.DigestACL(zk.PermAll, access.User, access.Password)
	case access.TLS != nil && access.TLS.Certificates != nil:
		r.acl = zk.AuthACL(zk.PermAll) // for the user that the servers see in the certificate
	}
}

// Resume implements systems.DataAbilities.Resume.
func (r *Registers) Resume(keys []string) { r.keys = keys }

// Root returns the znode that contains everything of the run.
func (r *Registers) Root() string { return r.root }

// Nodes lists the servers' names.
func (r *Registers) Nodes() []string {
	return xslices.ConvertAll(r.servers, func(s Server) string { return s.Name })
}

// noopPrefix begins the names of the znodes to which clients with the path write do
// their writes.
const noopPrefix = "noop-"

func (r *Registers) znode(key string) string { return r.root + "/" + key }

// Create creates the run's root, if it does not exist, and the register key with its
// first value.
func (r *Registers) Create(ctx context.Context, node, key string, value histories.Value) systems.Outcome {
	server, err := r.server(node)
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	version := int64(0)
	err = r.once(ctx, server, func(_ context.Context, s *Session) error {
		if err := r.createRoot(s); err != nil {
			return fmt.Errorf("creating %s: %w", r.root, err)
		}
		_, err := s.Create(r.znode(key), encode(value), 0, r.acl)
		if errors.Is(err, zk.ErrNodeExists) { // an earlier attempt created it
			var stat *zk.Stat
			if stat, err = s.Set(r.znode(key), encode(value), -1); err == nil {
				version = int64(stat.Version)
			}
		}
		if err != nil {
			return fmt.Errorf("creating %s: %w", r.znode(key), err)
		}
		return nil
	})
	if err != nil {
		return systems.Outcome{Type: writeType(err), Err: err}
	}
	r.mu.Lock()
	r.keys = append(r.keys, key)
	r.mu.Unlock()
	return systems.Outcome{Type: histories.OK, Version: histories.At(version)}
}

// createRoot creates the run's root, if it does not exist.
func (r *Registers) createRoot(s *Session) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, err := s.Create(r.root, nil, 0, r.acl)
	if errors.Is(err, zk.ErrInvalidACL) && r.access.User == "" { // the servers see no user in the certificate
		r.acl = zk.WorldACL(zk.PermAll)
		_, err = s.Create(r.root, nil, 0, r.acl)
	}
	above := path.Dir(r.root)
	switch {
	case errors.Is(err, zk.ErrNodeExists):
		return nil
	case errors.Is(err, zk.ErrNoNode):
		return &systems.DeniedError{Err: err, Advice: fmt.Sprintf("create the path %s first, or use another one in --addr", above)}
	case errors.Is(err, zk.ErrNoAuth) && r.access.Credentials != nil:
		return &systems.DeniedError{Err: err, Advice: fmt.Sprintf("%s. The ACL of %s must allow this user to create and delete znodes (cd); "+
			"for another path, use --addr host:port/path", r.access.Login(), above)}
	}
	return err
}

// Open returns a client of the server node for reads along path; an empty path is for
// a client that writes. All registers must have been created. It returns once the
// client is ready.
func (r *Registers) Open(ctx context.Context, node, path string) (systems.Client, error) {
	server, err := r.server(node)
	if err != nil {
		return nil, err
	}
	if path == PathWatch {
		return r.watch(ctx, server)
	}
	s, err := r.session(server, nil)
	if err != nil {
		return nil, err
	}
	return r.clientOf(ctx, s, node, path)
}

// OpenRoaming is like Open, for a session that moves to the next server whenever it loses its connection.
func (r *Registers) OpenRoaming(ctx context.Context, node, path string) (systems.Client, error) {
	first := slices.Index(r.Nodes(), node)
	if first < 0 || path == PathWatch {
		return r.Open(ctx, node, path)
	}
	var addresses []string
	for _, server := range slices.Concat(r.servers[first:], r.servers[:first]) {
		addresses = append(addresses, server.Address)
	}
	s, err := openSession(addresses, r.access, nil, r.timeout, nil)
	if err != nil {
		return nil, err
	}
	c, err := r.clientOf(ctx, s, node, path)
	if err != nil {
		return nil, err
	}
	return roamingClient{c, s, r.servers}, nil
}

// clientOf returns the client that uses a new session, once it is ready.
func (r *Registers) clientOf(ctx context.Context, s *Session, node, path string) (systems.Client, error) {
	c := &client{registers: r, session: s}
	if err := s.ready(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	s.hosts.failsQueued.Store(inflight.IsForWatch(ctx))
	if path == PathWrite {
		r.mu.Lock()
		r.noops++
		c.noop = fmt.Sprintf("%s/%s%d", r.root, noopPrefix, r.noops)
		r.mu.Unlock()
		_, err := await(ctx, func(context.Context) (string, error) {
			return s.Create(c.noop, nil, 0, r.acl)
		})
		if err != nil {
			return nil, errors.Join(fmt.Errorf("creating %s through %s: %w", c.noop, node, err), c.Close())
		}
	}
	return c, nil
}

// watch returns a reader of the server's cache, which the first call starts.
func (r *Registers) watch(ctx context.Context, server Server) (systems.Client, error) {
	c, err := r.caches.Get(server.Name, func() (*cache, error) {
		r.mu.Lock()
		keys := slices.Clone(r.keys)
		r.mu.Unlock()
		return openCache(ctx, func(events func(zk.Event)) (*Session, error) { return r.session(server, events) }, keys, r.znode)
	})
	if err != nil {
		return nil, err
	}
	return &watcher{cache: c}, nil
}

// Remove deletes everything of the run from the ensemble. Call it after the last
// client is closed, if the ensemble outlives the run.
func (r *Registers) Remove(ctx context.Context) error {
	return systems.OnAny(ctx, r.servers, func(ctx context.Context, server Server) error { return r.once(ctx, server, r.remove) })
}

func (r *Registers) remove(ctx context.Context, s *Session) error {
	children, _, err := s.Children(r.root)
	if errors.Is(err, zk.ErrNoNode) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("listing %s: %w", r.root, err)
	}
	for _, child := range children {
		if ctx.Err() != nil {
			return ended(ctx)
		}
		if err := s.Delete(r.znode(child), -1); err != nil && !errors.Is(err, zk.ErrNoNode) {
			return fmt.Errorf("deleting %s: %w", r.znode(child), err)
		}
	}
	if err := s.Delete(r.root, -1); err != nil {
		return fmt.Errorf("deleting %s: %w", r.root, err)
	}
	return nil
}

// Close ends the caches. Whoever opened a client has to close it.
func (r *Registers) Close() error {
	return systems.Each(r.caches.Take(), (*cache).Close)
}

func (r *Registers) session(server Server, events func(zk.Event)) (*Session, error) {
	return openSession([]string{server.Address}, r.access, r.turns[server], r.timeout, events)
}

// once calls f with a new session.
func (r *Registers) once(ctx context.Context, server Server, f func(context.Context, *Session) error) error {
	s, err := r.session(server, nil)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.ready(ctx); err != nil {
		return err
	}
	_, err = await(ctx, func(ctx context.Context) (struct{}, error) { return struct{}{}, f(ctx, s) })
	return err
}

func (r *Registers) server(name string) (Server, error) {
	for _, s := range r.servers {
		if s.Name == name {
			return s, nil
		}
	}
	return Server{}, fmt.Errorf("no server %q: there are %v", name, r.Nodes())
}
