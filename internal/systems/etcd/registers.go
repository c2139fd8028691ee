package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// The read paths.
const (
	pathLinearizable = "linearizable"
	pathSerializable = "serializable"
	pathAny          = "any"
	pathWatch        = "watch"
)

// paths describes each way to read and its promise.
var paths = []systems.Path{
	{Name: pathLinearizable, Promise: "linearizable", Text: "the default: the leader is asked first"},
	{Name: pathSerializable, Promise: "ordered-lag", Text: "the member answers from its own data", Advice: serializableAdvice},
	{Name: pathAny, Promise: "ordered-lag", Text: "serializable reads from all members in turn", Advice: serializableAdvice},
	{Name: pathWatch, Promise: "ordered-lag", Text: "a cache in the client, updated by a watch", Cached: true},
}

// events is how a watch is judged for users who want every change, and not only the last
// value.
var events = []systems.Path{
	{Name: "events", Promise: "exactly-once", Text: "a watch on all keys, which is broken off now and then and resumed"},
}

const serializableAdvice = `A serializable read is answered by one member, which may be behind, but must never
contradict the others. Read with the default, linearizable, to see the latest value.`

// registers are the keys of one run, under their own prefix.
type registers struct {
	names   []string
	address func(node string) string
	access  *systems.Credentials
	prefix  string
	keep    func(*histories.Log, error) // receives what was written, at the end
	space   *quotaGuard                 // nil for members that we started
	remarks sync.Map                    // the first error of each kind

	mu    sync.Mutex
	first int64 // no key of the run is older than this revision

	caches systems.PerNode[*cache]
}

func (r *registers) Nodes() []string { return r.names }

func (r *registers) remark(kind string, err error) { r.remarks.LoadOrStore(kind, err) }

// Remarks implements systems.DataAbilities.Remarks.
func (r *registers) Remarks() (all []string) {
	for _, err := range r.remarks.Range {
		all = append(all, fmt.Sprint(err))
	}
	slices.Sort(all)
	return all
}

func (r *registers) member(name string) *member { return newMember(name, r.address(name), r.access) }

func (r *registers) key(name string) []byte { return []byte(r.prefix + name) }

// end returns the first key after all keys of the run.
func (r *registers) end() []byte {
	last := len(r.prefix) - 1
	return []byte(r.prefix[:last] + string(r.prefix[last]+1))
}

// begin reads the cluster's revision before the run's first write. Earlier revisions may
// have been compacted, so that no watch can begin there.
func (r *registers) begin(ctx context.Context, node string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.first > 0 {
		return nil
	}
	m := r.member(node)
	defer m.close()
	var err error
	r.first, err = m.revision(ctx)
	return err
}

// Resume implements systems.DataAbilities.Resume. The earlier run had a new cluster, so watches begin at its first revision.
func (r *registers) Resume([]string) { r.first = 1 }

// Create writes a register's first value.
func (r *registers) Create(ctx context.Context, node, key string, value histories.Value) systems.Outcome {
	if err := r.begin(ctx, node); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	c := r.client(node, "")
	defer c.Close()
	return c.Invoke(ctx, systems.Op{F: "write", Key: key, Value: value})
}

func (r *registers) client(node, path string) *client {
	c := &client{registers: r}
	nodes := []string{node}
	if i := slices.Index(r.names, node); path == pathAny && i >= 0 { // each client starts with its own member
		nodes = slices.Concat(r.names[i:], r.names[:i])
	}
	for _, name := range nodes {
		c.members = append(c.members, r.member(name))
	}
	return c
}

// Open returns a client of a member.
func (r *registers) Open(ctx context.Context, node, path string) (systems.Client, error) {
	if r.address(node) == "" {
		return nil, fmt.Errorf("no member %q: there are %v", node, r.names)
	}
	if err := r.begin(ctx, node); err != nil {
		return nil, err
	}
	if path == pathWatch {
		c, err := r.caches.Get(node, func() (*cache, error) { return r.openCache(node), nil })
		return &watcher{registers: r, cache: c}, err
	}
	c := r.client(node, path)
	if _, err := c.members[0].revision(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Remove deletes the run's keys.
func (r *registers) Remove(ctx context.Context) error {
	_, err := r.remove(ctx)
	return err
}

func (r *registers) remove(ctx context.Context) (found bool, err error) {
	var answer deleteResponse
	err = systems.OnAny(ctx, r.names, func(ctx context.Context, name string) error {
		m := r.member(name)
		defer m.close()
		return m.call(ctx, "kv/deleterange", rangeRequest{Key: r.key(""), End: r.end()}, &answer)
	})
	return answer.Deleted > 0, err
}

// Close ends the watches, and records what was written.
func (r *registers) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.caches.Take() {
		c.close()
	}
	if r.keep != nil {
		r.keep(r.written())
	}
	return nil
}

// logTimeout limits how long reading all writes may take.
const logTimeout = 30 * time.Second

// written returns all writes to the registers, which a watch reports in order.
func (r *registers) written() (*histories.Log, error) {
	ctx, cancel := context.WithTimeout(context.Background(), logTimeout)
	defer cancel()
	m := r.member(r.names[0])
	defer m.close()
	var all rangeResponse
	if err := m.call(ctx, "kv/range", rangeRequest{Key: r.key(""), End: r.end()}, &all); err != nil {
		return nil, err
	}
	last := int64(0)
	for _, p := range all.Pairs {
		last = max(last, p.ModRevision)
	}
	log := &histories.Log{Complete: true}
	if last == 0 {
		return log, nil
	}
	var broken error
	err := m.watch(ctx, r.key(""), r.end(), r.first, func() {}, func(p keyValue) bool {
		var n int64
		n, broken = p.number()
		log.Writes = append(log.Writes, histories.LogWrite{
			Order: p.ModRevision, Version: histories.At(p.ModRevision),
			Key: histories.String(string(p.Key[len(r.prefix):])), Value: histories.Int(n),
		})
		return broken == nil && p.ModRevision < last
	})
	return log, errors.Join(err, broken)
}

// client sends requests to one member, or to several in turn.
type client struct {
	*registers
	members []*member
	asked   int
}

// Prepare looks at what a conditional write replaces.
func (c *client) Prepare(ctx context.Context, op *systems.Op) error {
	seen := c.read(ctx, c.members[0], op.Key, false)
	op.Expected = seen.Value
	op.ExpectedVersion, _ = seen.Version.Get()
	return seen.Err
}

// Invoke does op once.
func (c *client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	m := c.members[c.asked%len(c.members)]
	c.asked++
	if err := inflight.Redirect(ctx, m.name); err != nil {
		return systems.Outcome{Type: histories.Fail, Node: m.name, Err: err}
	}
	switch op.F {
	case "read":
		o := c.read(ctx, m, op.Key, op.Path != pathLinearizable)
		o.Node = m.name
		return o
	case "write", "cas":
		return c.write(ctx, m, op)
	}
	return systems.Outcome{Type: histories.Fail, Err: fmt.Errorf("an etcd register supports read, write and cas, not %q", op.F)}
}

func (c *client) read(ctx context.Context, m *member, key string, serializable bool) systems.Outcome {
	var answer rangeResponse
	err := m.call(ctx, "kv/range", rangeRequest{Key: c.key(key), Serializable: serializable}, &answer)
	return reading(answer.Pairs, err)
}

// reading returns the outcome of a read.
func reading(pairs []keyValue, err error) systems.Outcome {
	if err == nil && len(pairs) == 0 {
		err = systems.ErrNoRegister
	}
	var n int64
	if err == nil {
		n, err = pairs[0].number()
	}
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	return systems.Outcome{Type: histories.OK, Value: histories.Int(n), Version: histories.At(pairs[0].ModRevision)}
}

// number returns the value of a register.
func (p keyValue) number() (int64, error) {
	n, err := strconv.ParseInt(string(p.Value), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("key %s holds %.100q, expected a number: does another program write to it?", p.Key, p.Value)
	}
	return n, nil
}

// write puts a value; a conditional write only succeeds if no other client wrote
// since Prepare.
func (c *client) write(ctx context.Context, m *member, op systems.Op) systems.Outcome {
	if err := c.reserveSpace(); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	request := txnRequest{Success: []operation{{&putRequest{c.key(op.Key), []byte(op.Value.String())}}}}
	if op.Conditional {
		request.Compare = []compare{{c.key(op.Key), "MOD", op.ExpectedVersion}}
	}
	var done txnResponse
	err := m.call(ctx, "kv/txn", request, &done)
	if err == nil && !done.Succeeded {
		return systems.Outcome{Type: histories.Fail, Err: errors.New("another client wrote first"), Conflict: true}
	}
	if err != nil {
		return systems.Outcome{Type: writeType(err), Err: err}
	}
	return systems.Outcome{Type: histories.OK, Version: histories.At(done.Header.Revision)}
}

// Identity is empty: etcd does not distinguish clients.
func (c *client) Identity() string { return "" }

func (c *client) Close() error {
	for _, m := range c.members {
		m.close()
	}
	return nil
}

// watcher reads from the cache of a member, which all watchers of the member share.
type watcher struct {
	registers *registers
	cache     *cache
}

func (*watcher) Prepare(context.Context, *systems.Op) error { return nil }
func (*watcher) Identity() string                           { return "" }

// Invoke returns what the cache holds.
func (w *watcher) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	if op.F != "read" {
		return systems.Outcome{Type: histories.Fail, Err: fmt.Errorf("a cache supports read, not %q", op.F)}
	}
	return w.cache.read(ctx, string(w.registers.key(op.Key)))
}

// Close does nothing, since others use the cache too.
func (w *watcher) Close() error { return nil }
