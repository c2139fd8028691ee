package nats

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
)

// registers are the keys of one run, in a bucket of their own.
type registers struct {
	*cluster
	bucket string
	kept   int64 // values of each key

	mu     sync.Mutex
	made   bool
	remark string // if the bucket has fewer copies than a user expects
	caches systems.PerNode[*cache]
	probes systems.PerNode[jetstream.JetStream] // see probeOf

	// What the bucket held at the end.
	log    *histories.Log
	logErr error
}

// stream returns the name of the stream behind the bucket, and subject that of a key.
func (r *registers) stream() string            { return "KV_" + r.bucket }
func (r *registers) subject(key string) string { return "$KV." + r.bucket + "." + key }

// Forget makes the bucket keep only the latest value of each key.
func (r *registers) Forget() { r.kept = 1 }

// Resume implements systems.DataAbilities.Resume. A bucket that is missing then is lost, and must not be created again.
func (r *registers) Resume([]string) { r.made = true }

// make creates the bucket. It keeps every value, so that all can be read at the end.
func (r *registers) make(ctx context.Context, node string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.made {
		return nil
	}
	conn, js, err := r.dial(node)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := r.createBucket(ctx, js); err != nil {
		return err
	}
	stream, err := js.Stream(ctx, r.stream())
	if err != nil {
		return err
	}
	config := stream.CachedInfo().Config
	config.MaxMsgsPerSubject, config.AllowDirect = r.kept, r.direct
	_, err = js.UpdateStream(ctx, config)
	r.made = err == nil
	return err
}

// leader asks a server which server leads the stream.
func (r *registers) leader(ctx context.Context, node string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, js, err := r.dial(node)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	stream, err := js.Stream(ctx, r.stream())
	if err != nil {
		return "", err
	}
	if c := stream.CachedInfo().Cluster; c != nil {
		return r.named(c.Leader), nil
	}
	return node, nil // it is the only server
}

// named returns the name by which a server is known here: one that somebody else runs is known
// by its address.
func (r *registers) named(server string) string {
	if !r.foreign {
		return server
	}
	for _, node := range r.Nodes() {
		if conn, _, err := r.dial(node); err == nil {
			name := conn.ConnectedServerName()
			conn.Close()
			if name == server {
				return node
			}
		}
	}
	return ""
}

// Create writes a register's first value.
func (r *registers) Create(ctx context.Context, node, key string, value histories.Value) systems.Outcome {
	client, err := r.Open(ctx, node, "")
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	defer client.Close()
	return client.Invoke(ctx, systems.Op{F: "write", Key: key, Value: value})
}

// Open returns a client of a server.
func (r *registers) Open(ctx context.Context, node, path string) (systems.Client, error) {
	if err := r.make(ctx, node); err != nil {
		return nil, fmt.Errorf("making the bucket %s: %w", r.bucket, err)
	}
	if path == pathWatch {
		c, err := r.caches.Get(node, func() (*cache, error) { return r.openCache(ctx, node) })
		if err != nil {
			return nil, err
		}
		return &client{cache: c}, nil
	}
	conn, js, err := r.dial(node)
	if err != nil {
		return nil, err
	}
	kv, err := r.bind(ctx, js)
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("%s: %w", node, err)
	}
	return &client{registers: r, node: node, conn: conn, kv: kv}, nil
}

// bind returns the bucket. A request that meets no leader is never answered, so it is repeated.
func (r *registers) bind(ctx context.Context, js jetstream.JetStream) (kv jetstream.KeyValue, err error) {
	err = systems.Await(ctx, r.cluster, "the bucket's leader to answer", func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		kv, err = js.KeyValue(ctx, r.bucket)
		return err
	})
	return kv, err
}

// Remove reads what the bucket holds, and deletes it.
func (r *registers) Remove(ctx context.Context) error {
	reading, cancel := ctx, func() {}
	if end, ok := ctx.Deadline(); ok { // leave time to delete
		reading, cancel = context.WithTimeout(ctx, time.Until(end)*3/4)
	}
	defer cancel()
	r.log, r.logErr = r.read(reading)
	_, err := r.RemoveData(ctx, strings.TrimPrefix(r.bucket, bucketPrefix))
	return err
}

const bucketPrefix = "stalemate-"

// DataOf implements systems.ClusterAbilities.DataOf.
func (c *cluster) DataOf(run string) string { return "the bucket " + bucketPrefix + run }

// RemoveData implements systems.ClusterAbilities.RemoveData.
func (c *cluster) RemoveData(ctx context.Context, run string) (found bool, err error) {
	err = systems.OnAny(ctx, c.Nodes(), func(ctx context.Context, node string) error {
		conn, js, err := c.dial(node)
		if err != nil {
			return err
		}
		defer conn.Close()
		err = js.DeleteKeyValue(ctx, bucketPrefix+run)
		if found = err == nil; errors.Is(err, jetstream.ErrBucketNotFound) {
			return nil
		}
		return err
	})
	return found, err
}

// Close ends the watches, and reads what the bucket holds, unless that was already
// done.
func (r *registers) Close() error {
	for _, c := range r.caches.Take() {
		c.close()
	}
	for _, js := range r.probes.Take() {
		js.Conn().Close()
	}
	if r.made && r.log == nil && r.logErr == nil {
		ctx, cancel := context.WithTimeout(context.Background(), launch.Timeout)
		defer cancel()
		r.log, r.logErr = r.read(ctx)
	}
	return nil
}

// read reads the whole stream.
func (r *registers) read(ctx context.Context) (*histories.Log, error) {
	conn, js, err := r.dial(r.Nodes()[0])
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	stream, err := js.Stream(ctx, r.stream())
	if err != nil {
		return nil, err
	}
	log := &histories.Log{Complete: true}
	held := stream.CachedInfo().State
	for at := held.FirstSeq; at <= held.LastSeq && held.Msgs > 0; at++ {
		key, o := r.fetch(ctx, conn, map[string]any{"seq": at})
		if o.Err != nil {
			return nil, fmt.Errorf("reading message %d of %d of stream %s: %w", at, held.LastSeq, r.stream(), o.Err)
		}
		log.Writes = append(log.Writes, histories.LogWrite{Order: int64(at), Version: o.Version, Key: histories.String(key), Value: o.Value})
	}
	return log, nil
}

// dropTimeout is when a request counts as dropped, as in the library's own calls. While a stream has no leader, NATS drops
// requests without an answer, so even a watch cannot wait for one.
const dropTimeout = 5 * time.Second

// fetch asks the stream's leader for a message, whatever the bucket says about direct reads.
func (r *registers) fetch(ctx context.Context, conn *nats.Conn, which map[string]any) (string, systems.Outcome) {
	request, _ := json.Marshal(which)
	var answer struct {
		Error   *jetstream.APIError `json:"error"`
		Message struct {
			Subject  string `json:"subject"`
			Sequence uint64 `json:"seq"`
			Data     []byte `json:"data"`
		} `json:"message"`
	}
	ctx, cancel := launch.UnlessLimited(ctx, dropTimeout)
	defer cancel()
	reply, err := conn.RequestWithContext(ctx, "$JS.API.STREAM.MSG.GET."+r.stream(), request)
	if err == nil {
		err = json.Unmarshal(reply.Data, &answer)
	}
	if err == nil && answer.Error != nil {
		err = answer.Error
	}
	if err != nil {
		return "", systems.Outcome{Type: histories.Fail, Err: err}
	}
	return strings.TrimPrefix(answer.Message.Subject, r.subject("")), reading(answer.Message.Data, answer.Message.Sequence)
}

// client is connected to one server, or reads from a cache.
type client struct {
	*registers
	node  string
	conn  *nats.Conn
	kv    jetstream.KeyValue
	cache *cache
}

var _ systems.Client = (*client)(nil)

// Prepare looks at what a conditional write replaces.
func (c *client) Prepare(ctx context.Context, op *systems.Op) error {
	seen := c.ask(ctx, op.Key)
	op.Expected = seen.Value
	op.ExpectedVersion, _ = seen.Version.Get()
	return seen.Err
}

// Invoke does op once.
func (c *client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	sent := time.Now()
	o := c.send(ctx, op)
	if o.Type == histories.OK && op.F == "read" && c.cache == nil {
		o.Node = c.answeringServer(c.node, op.Path, sent)
	}
	return o
}

func (c *client) send(ctx context.Context, op systems.Op) systems.Outcome {
	switch {
	case c.cache != nil && op.F == "read":
		return c.cache.read(op.Key)
	case op.F == "read" && op.Path == pathLeader:
		return c.ask(ctx, op.Key)
	case op.F == "read":
		found, err := c.kv.Get(ctx, op.Key)
		if errors.Is(err, jetstream.ErrKeyNotFound) {
			err = systems.ErrNoRegister
		}
		if err != nil {
			return systems.Outcome{Type: histories.Fail, Err: err}
		}
		return reading(found.Value(), found.Revision())
	case op.F == "write", op.F == "cas":
		return c.write(ctx, op)
	}
	return systems.Outcome{Type: histories.Fail, Err: fmt.Errorf("a NATS register supports read, write and cas, not %q", op.F)}
}

// reading returns the outcome of a read.
func reading(text []byte, revision uint64) systems.Outcome {
	n, err := strconv.ParseInt(string(text), 10, 64)
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Err: fmt.Errorf("a key holds %.100q, expected a number: does another program write to it?", text)}
	}
	return systems.Outcome{Type: histories.OK, Value: histories.Int(n), Version: histories.At(int64(revision))}
}

// ask reads from the leader.
func (c *client) ask(ctx context.Context, key string) systems.Outcome {
	_, o := c.fetch(ctx, c.conn, map[string]any{"last_by_subj": c.subject(key)})
	var refused *jetstream.APIError
	if errors.As(o.Err, &refused) && refused.ErrorCode == jetstream.JSErrCodeMessageNotFound {
		o.Err = systems.ErrNoRegister
	}
	return o
}

// write puts a value; a conditional write only succeeds if no other client wrote
// since Prepare.
func (c *client) write(ctx context.Context, op systems.Op) systems.Outcome {
	var revision uint64
	var err error
	if op.Conditional {
		revision, err = c.kv.Update(ctx, op.Key, []byte(op.Value.String()), uint64(op.ExpectedVersion))
	} else {
		revision, err = c.kv.Put(ctx, op.Key, []byte(op.Value.String()))
	}
	if err != nil {
		conflict := errors.Is(err, jetstream.ErrKeyRevisionMismatch) || errors.Is(err, jetstream.ErrKeyExists)
		return systems.Outcome{Type: writeType(err), Err: err, Conflict: conflict}
	}
	return systems.Outcome{Type: histories.OK, Version: histories.At(int64(revision))}
}

// writeType returns whether a write that failed may have happened. It did not if another
// client wrote before it, or if nothing was sent. A closed connection also ends the wait for an
// answer, so it tells nothing.
func writeType(err error) histories.Type {
	for _, never := range []error{jetstream.ErrKeyRevisionMismatch, jetstream.ErrKeyExists, nats.ErrReconnectBufExceeded} {
		if errors.Is(err, never) {
			return histories.Fail
		}
	}
	return histories.Info
}

// Identity is empty: NATS does not distinguish clients.
func (c *client) Identity() string { return "" }

// Close ends the connection, but leaves the cache to others.
func (c *client) Close() error {
	if c.conn != nil {
		c.conn.Close()
	}
	return nil
}

// cache is a copy of all registers, kept up to date by a watch. It answers from what it has,
// connected or not.
type cache struct {
	conn  *nats.Conn
	watch jetstream.KeyWatcher
	mu    sync.Mutex
	last  map[string]systems.Outcome
}

func (r *registers) openCache(ctx context.Context, node string) (*cache, error) {
	conn, js, err := r.dial(node)
	if err != nil {
		return nil, err
	}
	c := &cache{conn: conn, last: map[string]systems.Outcome{}}
	kv, err := r.bind(ctx, js)
	if err == nil {
		c.watch, err = r.startWatch(ctx, kv)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	go c.follow()
	return c, nil
}

// startWatch watches all keys. A watch needs a new consumer. The request for one is never answered if the cluster is
// electing its leader, or puts the consumer on a server that is down, so the request is repeated.
func (r *registers) startWatch(ctx context.Context, kv jetstream.KeyValue) (watch jetstream.KeyWatcher, err error) {
	err = systems.Await(ctx, r.cluster, "a watch of the bucket to start", func() (err error) {
		watch, err = kv.WatchAll(context.WithoutCancel(ctx)) // the watch ends with this context
		return err
	})
	return watch, err
}

func (c *cache) close() {
	_ = c.watch.Stop() // the connection may be lost
	c.conn.Close()
}

// follow applies what the watch reports, until it ends.
func (c *cache) follow() {
	for change := range c.watch.Updates() {
		if change == nil {
			continue // marks the end of what was there when the watch began
		}
		c.mu.Lock()
		c.last[change.Key()] = reading(change.Value(), change.Revision())
		c.mu.Unlock()
	}
}

func (c *cache) read(key string) systems.Outcome {
	c.mu.Lock()
	defer c.mu.Unlock()
	if o, ok := c.last[key]; ok {
		return o
	}
	return systems.Outcome{Type: histories.Fail, Err: errors.New("the cache does not hold the register yet")}
}
