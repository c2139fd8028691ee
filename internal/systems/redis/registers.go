package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
)

// registers are the keys of one run. Each is a hash of a value and its version, since Redis has
// no versions. Every write is also appended to a list, which shows afterwards what is left.
type registers struct {
	*directory
	prefix string
	forget bool   // keep no list of writes
	keys   []any  // those that were created
	stop   func() // ends the checks of which server leads

	mu      sync.Mutex
	masters masters
}

// Registers returns the registers of one run.
func (d *directory) Registers(run, _ string) systems.Registers {
	r := &registers{directory: d, prefix: prefixOf(run)}
	d.log, d.logErr = nil, nil
	r.masters = d.look(context.Background())
	r.stop = background.Start(context.Background(), r.keepLooking)
	return r
}

// keepLooking keeps track of which server leads. If none is named, the last one
// stays.
func (r *registers) keepLooking(ctx context.Context) {
	pause := lookEvery
	if r.access != nil {
		pause = lookForeign
	}
	for ctx.Err() == nil {
		now := r.look(ctx)
		r.mu.Lock()
		now.named = cmp.Or(now.named, r.masters.named)
		r.masters = now
		r.mu.Unlock()
		sleep.For(ctx, pause)
	}
}

// Nodes lists the servers.
func (r *registers) Nodes() []string { return r.names }

// route returns the server that a client next to node uses. Next to an old master it stays
// there, as a client on the same side of a network partition does.
func (r *registers) route(node, path string, asked int) (string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	at := slices.Index(r.names, node)
	switch path {
	case pathAny:
		return r.names[(at+asked)%len(r.names)], nil
	case pathReplica:
		for i := range r.names {
			if name := r.names[(at+i)%len(r.names)]; name != r.masters.named && !slices.Contains(r.masters.believing, name) {
				return name, nil
			}
		}
		return "", errors.New("no server is a replica now; without replicas, use --read master")
	}
	if slices.Contains(r.masters.believing, node) {
		return node, nil
	}
	if r.masters.named == "" {
		return "", errors.New("no server knows the leader")
	}
	return r.masters.named, nil
}

// Create writes a register's first value.
func (r *registers) Create(ctx context.Context, node, key string, value histories.Value) systems.Outcome {
	r.keys = append(r.keys, r.prefix+key)
	c := &client{registers: r, node: node}
	defer c.Close()
	return c.Invoke(ctx, systems.Op{F: "write", Key: key, Value: value})
}

// Forget makes the registers keep no list of writes.
func (r *registers) Forget() { r.forget = true }

// Open returns a client that is next to node.
func (r *registers) Open(ctx context.Context, node, path string) (systems.Client, error) {
	c := &client{registers: r, node: node, path: path}
	if _, _, err := c.connect(ctx); err != nil {
		return nil, fmt.Errorf("connecting a client near %s: %w", node, err)
	}
	return c, nil
}

// Remove reads what was written, and deletes it.
func (r *registers) Remove(ctx context.Context) error {
	r.log, r.logErr = r.read(ctx)
	master, err := r.Leader(ctx)
	if err == nil {
		_, err = r.ask(ctx, r.address(master), "DEL", append(r.keys, r.prefix+"log")...)
	}
	return err
}

func prefixOf(run string) string { return "stalemate-" + run + ":" }

// DataOf implements systems.ClusterAbilities.DataOf.
func (d *directory) DataOf(run string) string { return "the keys with the prefix " + prefixOf(run) }

// RemoveData implements systems.ClusterAbilities.RemoveData.
func (d *directory) RemoveData(ctx context.Context, run string) (found bool, err error) {
	master, err := d.Leader(ctx)
	if err != nil {
		return false, err
	}
	conn, err := d.dial(ctx, d.address(master))
	if err != nil {
		return false, err
	}
	defer conn.Close()
	for cursor := "0"; ; {
		var keys []string
		page, err := redis.Values(redis.DoContext(conn, ctx, "SCAN", cursor, "MATCH", prefixOf(run)+"*", "COUNT", 1000))
		if err == nil {
			_, err = redis.Scan(page, &cursor, &keys)
		}
		if err == nil && len(keys) > 0 {
			found = true
			_, err = redis.DoContext(conn, ctx, "DEL", redis.Args{}.AddFlat(keys)...)
		}
		if err != nil || cursor == "0" {
			return found, d.explain(err)
		}
	}
}

// Close reads what was written, unless that was already done.
func (r *registers) Close() error {
	r.stop()
	if r.log == nil && r.logErr == nil { // after Remove the list is empty, as if all writes were lost
		ctx, cancel := context.WithTimeout(context.Background(), launch.Timeout)
		defer cancel()
		r.log, r.logErr = r.read(ctx)
	}
	return nil
}

// read reads the list of all writes from the master.
func (r *registers) read(ctx context.Context) (*histories.Log, error) {
	log := &histories.Log{Complete: true}
	master, err := r.Leader(ctx)
	if err != nil {
		return nil, err
	}
	const atOnce = 10_000
	for {
		lines, err := redis.Strings(r.ask(ctx, r.address(master), "LRANGE", r.prefix+"log", len(log.Writes), len(log.Writes)+atOnce-1))
		if err != nil {
			return nil, err
		}
		for _, line := range lines {
			var version, value int64
			var key string
			if _, err := fmt.Sscan(line, &version, &value, &key); err != nil {
				return nil, fmt.Errorf("the list of writes has %.100q: %w", line, err)
			}
			log.Writes = append(log.Writes, histories.LogWrite{
				Order: int64(len(log.Writes)), Key: histories.String(key), Value: histories.Int(value), Version: histories.At(version),
			})
		}
		if len(lines) < atOnce {
			return log, nil
		}
	}
}

// client is next to one server, and connected to one server at a time.
type client struct {
	*registers
	node, path string
	stays      bool // it uses no other server
	asked      int
	to         string // the server that it is connected to
	conn       redis.Conn
}

var _ systems.Client = (*client)(nil)

// connect returns a connection to the server that the client uses now.
func (c *client) connect(ctx context.Context) (redis.Conn, string, error) {
	to, err := c.route(c.node, c.path, c.asked)
	if c.stays {
		to, err = c.node, nil
	}
	if err == nil {
		err = inflight.Redirect(ctx, to)
	}
	if err != nil {
		return nil, "", err
	}
	if c.conn != nil && c.to == to && c.conn.Err() == nil {
		return c.conn, to, nil
	}
	_ = c.Close()
	if c.conn, err = c.dial(ctx, c.address(to)); err != nil {
		c.conn = nil
		return nil, "", err
	}
	c.to = to
	if c.path == pathReplica || c.path == pathAny {
		return c.conn, to, nil
	}
	// A Sentinel closes the connections of clients to a master that it demotes. Clients are
	// expected to check, when they reconnect, whether the server is still a master.
	role, err := redis.Values(redis.DoContext(c.conn, ctx, "ROLE"))
	if err == nil && (len(role) == 0 || fmt.Sprintf("%s", role[0]) != "master") {
		err = fmt.Errorf("%s is no longer the master", to)
	}
	if err != nil {
		_ = c.Close()
		return nil, "", err
	}
	return c.conn, to, nil
}

// Prepare looks at what a conditional write replaces. Its script compares versions and not values, so
// a cas is sent, and recorded, as such a write.
func (c *client) Prepare(ctx context.Context, op *systems.Op) error {
	op.F = "write"
	seen := c.read(ctx, op.Key)
	op.ExpectedVersion, _ = seen.Version.Get()
	return seen.Err
}

// Invoke does op once.
func (c *client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	switch op.F {
	case "read":
		c.asked++
		return c.read(ctx, op.Key)
	case "write":
		return c.write(ctx, op)
	}
	return systems.Outcome{Type: histories.Fail, Err: fmt.Errorf("a Redis register supports read and write, not %q", op.F)}
}

func (c *client) read(ctx context.Context, key string) systems.Outcome {
	conn, node, err := c.connect(ctx)
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	seen, err := redis.Int64s(redis.DoContext(conn, ctx, "HMGET", c.prefix+key, "value", "version"))
	if err == nil && seen[1] == 0 {
		err = systems.ErrNoRegister
	}
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Node: node, Err: err}
	}
	return systems.Outcome{Type: histories.OK, Value: histories.Int(seen[0]), Version: histories.At(seen[1]), Node: node}
}

// writeScript writes a value, unless the current version is not the expected one. Redis runs
// a script atomically.
const writeScript = `
if ARGV[3] ~= '' and redis.call('HGET', KEYS[1], 'version') ~= ARGV[3] then return 0 end
local version = redis.call('HINCRBY', KEYS[1], 'version', 1)
redis.call('HSET', KEYS[1], 'value', ARGV[1])
if ARGV[4] == '0' then redis.call('RPUSH', KEYS[2], version .. ' ' .. ARGV[1] .. ' ' .. ARGV[2]) end
return version`

func (c *client) write(ctx context.Context, op systems.Op) systems.Outcome {
	conn, node, err := c.connect(ctx)
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	expected := ""
	if op.Conditional {
		expected = fmt.Sprint(op.ExpectedVersion)
	}
	version, err := redis.Int64(redis.DoContext(conn, ctx, "EVAL", writeScript, 2, c.prefix+op.Key, c.prefix+"log", op.Value.String(), op.Key, expected, c.forget))
	switch {
	case err != nil:
		return systems.Outcome{Type: writeType(err), Node: node, Err: err}
	case version == 0:
		return systems.Outcome{Type: histories.Fail, Node: node, Err: errors.New("another client wrote first"), Conflict: true}
	}
	o := systems.Outcome{Type: histories.OK, Version: histories.At(version), Node: node}
	if c.wait > 0 {
		if o.Err = c.confirm(ctx, conn); o.Err != nil {
			o.Type = histories.Info // the master has it
		}
	}
	return o
}

// confirm waits until replicas have all writes of a connection.
func (c *client) confirm(ctx context.Context, conn redis.Conn) error {
	left := askTimeout
	if end, ok := ctx.Deadline(); ok {
		left = time.Until(end) * 9 / 10
	}
	have, err := redis.Int(redis.DoContext(conn, ctx, "WAIT", c.wait, max(1, left.Milliseconds())))
	if err == nil && have < c.wait {
		err = fmt.Errorf("only %d replicas have the write, expected %d", have, c.wait)
	}
	return err
}

// refusals are the errors with which a server reports that it did nothing. Older servers wrap
// them in the error of a script.
var refusals = regexp.MustCompile(`(^|-)(READONLY|NOREPLICAS|LOADING|MASTERDOWN|BUSY|MISCONF|NOAUTH|NOPERM) `)

// writeType returns whether a write that failed may have happened.
func writeType(err error) histories.Type {
	var told redis.Error
	if errors.As(err, &told) && refusals.MatchString(strings.TrimSpace(string(told))+" ") {
		return histories.Fail
	}
	return histories.Info
}

// Identity is empty: Redis does not distinguish clients.
func (c *client) Identity() string { return "" }

// Close ends the connection. Its error would only repeat that of an earlier
// operation.
func (c *client) Close() error {
	if c.conn != nil {
		_ = c.conn.Close()
		c.conn = nil
	}
	return nil
}
