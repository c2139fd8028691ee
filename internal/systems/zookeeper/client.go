package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// errNewSession fails a read during which the session was replaced, since it is
// unknown to which session the read belongs.
var errNewSession = errors.New("the session expired during the read")

// client works on the registers of one run through one session with one server.
type client struct {
	registers *Registers
	session   *Session
	// noop is the znode that the write path writes to before it reads. It belongs to this
	// client alone, so that the ensemble only has to order the writes.
	noop string
}

var _ systems.Client = (*client)(nil)

// Prepare reads the register: value and version for a cas, whose expected value it
// fills in, and only the version for a conditional write.
func (c *client) Prepare(ctx context.Context, op *systems.Op) error {
	znode := c.registers.znode(op.Key)
	if op.F == "cas" {
		seen, err := await(ctx, func(context.Context) (reading, error) { return get(c.session.Conn, znode) })
		op.Expected = seen.value
		op.ExpectedVersion, _ = seen.version.Get()
		return err
	}
	stat, err := await(ctx, func(context.Context) (*zk.Stat, error) {
		exists, stat, err := c.session.Exists(znode)
		if err == nil && !exists {
			err = zk.ErrNoNode
		}
		return stat, err
	})
	if err == nil {
		op.ExpectedVersion = int64(stat.Version)
	}
	return err
}

// Invoke does op once.
func (c *client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	switch op.F {
	case "read":
		before := c.Identity()
		seen, err := await(ctx, func(ctx context.Context) (reading, error) { return c.read(ctx, op) })
		if err == nil && c.Identity() != before {
			err = errNewSession
		}
		return seen.outcome(err)
	case "write", "cas":
		version := int32(-1)
		if op.Conditional {
			version = int32(op.ExpectedVersion)
		}
		stat, err := await(ctx, func(context.Context) (*zk.Stat, error) {
			return c.session.Set(c.registers.znode(op.Key), encode(op.Value), version)
		})
		if err != nil {
			return systems.Outcome{Type: writeType(err), Err: err, Conflict: errors.Is(err, zk.ErrBadVersion)}
		}
		return systems.Outcome{Type: histories.OK, Version: histories.At(int64(stat.Version))}
	}
	return systems.Outcome{Type: histories.Fail,
		Err: fmt.Errorf("a ZooKeeper register supports read, write and cas, not %q", op.F)}
}

// read reads the register along op's path. It stops between two steps once ctx is
// over, so that an operation that nobody waits for sends no further requests.
func (c *client) read(ctx context.Context, op systems.Op) (reading, error) {
	znode := c.registers.znode(op.Key)
	var err error
	switch op.Path {
	case PathGet:
	case PathSync:
		_, err = c.session.Sync(znode)
	case PathWrite:
		_, err = c.session.Set(c.noop, nil, -1)
	case PathCheck:
		_, err = c.session.Multi(&zk.CheckVersionRequest{Path: znode, Version: -1})
	default:
		err = fmt.Errorf("no read path %q", op.Path)
	}
	if err != nil {
		return reading{}, err
	}
	if ctx.Err() != nil {
		return reading{}, ended(ctx)
	}
	return get(c.session.Conn, znode)
}

// Identity returns the session's id.
func (c *client) Identity() string { return identity(c.session.Conn) }

// Close ends the session.
func (c *client) Close() error { return c.session.Close() }

// roamingClient is a client whose session may be with any server.
type roamingClient struct {
	systems.Client
	session *Session
	servers []Server
}

// Invoke does op once, and says which server answered. A read fails if that is not certain.
func (c roamingClient) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	before := c.session.Server()
	o := c.Client.Invoke(ctx, op)
	after := c.session.Server()
	if op.F == "read" && o.Type == histories.OK && before != after {
		o = systems.Outcome{Type: histories.Fail, Err: errors.New("the session moved during the read")}
	}
	for _, server := range c.servers {
		if server.Address == after {
			o.Node = server.Name
		}
	}
	return o
}

// watcher reads from the watch-fed cache of a server. All watchers of a server share
// one cache, so the cache counts as the client.
type watcher struct{ cache *cache }

var _ systems.Client = (*watcher)(nil)

// Prepare does nothing: a cache accepts no writes.
func (w *watcher) Prepare(context.Context, *systems.Op) error { return nil }

// Invoke returns what the cache holds.
func (w *watcher) Invoke(_ context.Context, op systems.Op) systems.Outcome {
	if op.F != "read" {
		return systems.Outcome{Type: histories.Fail,
			Err: fmt.Errorf("a watch-fed cache supports read, not %q", op.F)}
	}
	seen, err := w.cache.read(op.Key)
	return seen.outcome(err)
}

// Identity returns the id of the cache's session.
func (w *watcher) Identity() string { return identity(w.cache.session.Conn) }

// Close does nothing, since others use the cache too.
func (w *watcher) Close() error { return nil }

// reading is one register as it was seen.
type reading struct {
	value   histories.Value
	version histories.Version
}

// outcome turns a reading, or the error that occurred instead, into an outcome.
func (r reading) outcome(err error) systems.Outcome {
	if errors.Is(err, zk.ErrNoNode) {
		err = systems.ErrNoRegister
	}
	if err != nil {
		return systems.Outcome{Type: readType(err), Err: err}
	}
	return systems.Outcome{Type: histories.OK, Value: r.value, Version: r.version}
}

// get reads a register from the server's memory.
func get(conn *zk.Conn, znode string) (reading, error) {
	data, stat, err := conn.Get(znode)
	if err != nil {
		return reading{}, err
	}
	return decode(data, stat)
}

// encode formats a register's value for a znode: as decimal digits.
func encode(v histories.Value) []byte { return []byte(v.String()) }

// decode parses what encode wrote.
func decode(data []byte, stat *zk.Stat) (reading, error) {
	n, err := strconv.ParseInt(string(data), 10, 64)
	if err != nil {
		return reading{}, fmt.Errorf("znode holds %q, expected a number: does another program write to it?", data)
	}
	return reading{histories.Int(n), histories.At(int64(stat.Version))}, nil
}

func identity(conn *zk.Conn) string { return "0x" + strconv.FormatUint(uint64(conn.SessionID()), 16) }
