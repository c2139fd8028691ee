package own

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// conn does the operations of a client, one at a time: a program, or a built-in client.
type conn interface {
	// ask does an operation once. Its errors are about the client; errors of the system
	// are answers.
	ask(context.Context, operation) (answer, error)
	// identity changes when the system sees the client as a new one.
	identity() string
	// last returns the last request, and its answer.
	last() (asked, answered string)
	Close() error
}

// client works on the registers of one run through one node.
type client struct {
	conn
	of         *registers
	node, path string
	address    string   // where conn reaches the node
	moves      int      // how many times that changed
	tried      exchange // the last try of the first operation

	// With a scout, node is home or the leader, unless the client stays at home.
	scout *leaderProber
	home  string
	stays bool
}

var _ systems.Client = (*client)(nil)

func (r *registers) conn(node, path string) (conn, error) {
	switch {
	case r.http != nil:
		return maskedConn{r.http.open(r.address(node), r.dial), r.mask()}, nil
	case r.client == redisClient:
		return r.newRedis(node, r.Model), nil
	}
	command, err := fill(r.client, r.clientValues(node, path, r.address, r.proxy))
	if err != nil {
		return nil, err
	}
	in, err := r.folder()
	p := &program{among: &r.programs, command: local.Command{
		Path: shell, Args: []string{"-c", command}, Dir: in, Log: filepath.Join(r.dir, node, "clients.log"), Hide: r.mask().Hide,
		Env:     append(os.Environ(), "PYTHONUNBUFFERED=1"), // otherwise Python buffers answers
		Starter: r.commandStarter(),
	}}
	return maskedConn{p, r.mask()}, err
}

var (
	// beginTime is how long a client may take for its first operation, unless start-within allows more.
	// crashTime is how long a client that exits instead is restarted: the system may not be ready yet.
	beginTime = time.Minute
	crashTime = 10 * time.Second
)

// beginPause is the pause between two attempts.
const beginPause = 200 * time.Millisecond

// begin does a first operation that is not recorded: a read of a register, or a write of
// another register if path is empty. This shows whether the node serves, and whether the
// client understands its input. If refusals has room, it is told when the node answers
// with an error.
func (c *client) begin(ctx context.Context, refusals chan<- struct{}) error {
	limit := c.of.beginLimit()
	patience, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	op, start := c.first(), time.Now()
	var refused exchange // the last one
	for tries := 0; ; tries++ {
		try, giveUp := patience, func() {}
		if !c.of.runsPrograms() { // a node may pass it on to a leader that is gone; a program may be slow to start
			try, giveUp = context.WithTimeout(patience, probeAttemptTimeout)
		}
		out := c.doOnce(inflight.WithoutTimeout(try), op)
		giveUp()
		if tries == 0 {
			c.noteStart(start, out.broke)
		}
		if patience.Err() == nil { // a try that was cut short explains nothing
			c.tried = out
		}
		if out.Type == histories.OK && op.F == c.of.Read {
			if err := c.of.Impossible(out.Value); err != nil {
				return c.of.wrongReadError(out, err)
			}
		}
		if out.Type == histories.OK || out.looksLikeHiddenError() { // the preflight or the run reports the latter
			return nil
		}
		err := out.broke
		advice := ""
		var ended *endedError
		unnamed := leaderErrorOf(out)
		switch {
		case ctx.Err() != nil && (refused.Err == nil || errors.Is(ctx.Err(), context.Canceled)):
			return context.Cause(ctx)
		case patience.Err() != nil && refused.Err != nil:
			out = refused
			err = refused.Err
			advice = fmt.Sprintf("\nIf the nodes need more than %v to serve, raise start-within, or add a command under ready that succeeds once a node serves.", limit)
		case unnamed != nil && !unnamed.mayPass() && time.Since(start) > crashTime:
			err = out.Err
		case errors.Is(err, errSilent) && c.of.programs.anyHasAnswered():
			return fmt.Errorf("a client program of %s did not answer within %v, although others did", c.node, limit)
		case errors.Is(err, errSilent):
			err = fmt.Errorf("the client received an operation but did not answer within %v. Does it flush its output?", limit)
		case errors.As(err, &ended) && time.Since(start) < crashTime && !notFound(ended.exit),
			ended == nil && errors.As(err, new(unsentError)), err == nil && out.answer.Type != "ok":
			refused = out
			if err == nil {
				select {
				case refusals <- struct{}{}:
				default:
				}
			}
			time.Sleep(beginPause)
			c.Identity()
			continue
		default:
			err = out.Err
		}
		failed := c.of.failedOperationError(out, fmt.Errorf("the first %s through %s does not succeed: %w", op.F, c.node, err))
		return c.of.explain(fmt.Errorf("%w%s", failed, advice))
	}
}

// noteStart records how long a program took for its first operation, which began at some time.
func (c *client) noteStart(began time.Time, broke error) {
	if c.of.runsPrograms() {
		c.of.programs.noteStart(time.Since(began), broke == nil)
	}
}

// firstKey is the key of writes that are not recorded.
const firstKey = "first"

// first returns the operation that begin does.
func (c *client) first() operation {
	op, other := operation{F: c.of.Read, Key: c.of.someKey(), Path: c.path}, c.of.prefix+firstKey
	if op.F == "txn" {
		steps := []histories.TxnStep{{F: "r", Key: histories.String(other)}}
		if c.path == "" {
			steps = append(steps, histories.TxnStep{F: "append", Key: histories.String(other), Value: histories.Int(0)})
		}
		op.Value = histories.Transaction(steps...)
		return op
	}
	if c.path == "" {
		op.F = c.of.Write
	}
	if op.F == c.of.Write || op.F == "poll" { // from the first message on
		op.Value = histories.Int(0)
	}
	if c.path == "" || op.F == "dequeue" || op.F == "poll" {
		op.Key = other
	}
	return op
}

// Prepare reads the value that a cas is to replace.
func (c *client) Prepare(ctx context.Context, op *systems.Op) error {
	c.Identity()
	seen := c.doOnce(ctx, operation{F: "read", Key: c.of.prefix + op.Key})
	op.Expected = seen.Value
	return seen.Err
}

// Invoke does op once.
func (c *client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	e := c.invoke(ctx, op)
	switch {
	case e.looksLikeHiddenError():
		c.of.doubtful.add(e)
	case e.isMismatchedSuccess():
		err := e.Err
		c.of.wrong.CompareAndSwap(nil, &err)
	}
	return e.Outcome
}

// invoke is like Invoke, but its answer has no bearing on the run.
func (c *client) invoke(ctx context.Context, op systems.Op) exchange {
	c.Identity()
	asked := operation{F: op.F, Key: c.of.prefix + op.Key, Value: op.Value, Path: op.Path}
	switch op.F {
	case "cas":
		asked.Value = histories.List(op.Expected, op.Value)
	case "txn":
		asked.Key, asked.Value = "", rename(op.Value, func(key string) string { return c.of.prefix + key })
	}
	if err := inflight.Redirect(ctx, c.node); err != nil {
		return exchange{Outcome: systems.Outcome{Type: histories.Fail, Err: err}}
	}
	o := c.doOnce(ctx, asked)
	if c.scout != nil {
		o.Node = cmp.Or(o.Node, c.node)
		if c.path != "" && ctx.Err() == nil { // a write may fail for other reasons than the node's role
			c.scout.recordAttempt(probeAttempt{node: c.node, served: o.Type == histories.OK})
		}
	}
	if op.F == "txn" && o.Type == histories.OK {
		o.Value = rename(o.Value, func(key string) string { return strings.TrimPrefix(key, c.of.prefix) })
	}
	return o
}

// Identity changes when the program is restarted. It restarts the program if the node's
// address has changed, as a container's published port does when the container is
// restarted, and if the client has to follow the leader to another node.
func (c *client) Identity() string {
	if _, routes := c.conn.(*router); routes { // whose own clients follow their nodes
		return c.identity()
	}
	node := c.node
	if c.scout != nil && !c.stays {
		node = c.scout.nodeForClient(c.home)
	}
	if now := c.of.address(node); now != c.address || node != c.node {
		if way, err := c.of.conn(node, c.path); err == nil {
			_ = c.conn.Close()
			c.conn, c.node, c.address = way, node, now
			c.moves++
		}
	}
	return strconv.Itoa(c.moves) + "-" + c.identity()
}

// outcome returns the outcome of an operation. A read without an answer did not
// happen, since it changed nothing.
func (w words) outcome(op operation, a answer, err error) systems.Outcome {
	o := systems.Outcome{Type: histories.Info, Node: a.Node, Err: err}
	switch {
	case errors.As(err, new(unsentError)):
		o.Type = histories.Fail
	case err != nil:
	case a.Type == "ok":
		o.Type = histories.OK
		switch op.F {
		case "cas":
			if a.Value == histories.Bool(false) { // as in a history
				o.Type = histories.Fail
				o.Conflict = true
			}
		case "txn":
			if o.Value, o.Err = keyops.Answered(op.Value, a.Value); o.Err != nil {
				o.Type = histories.Info
			}
		case "poll":
			if o.Value, o.Err = messages(a.Value); o.Err != nil {
				o.Type = histories.Info
			}
		case w.Read:
			if o.Value = w.Normal(a.Value); a.silent {
				o.Type, o.Err = histories.Info, fmt.Errorf("the client answered a %s without a value: expected what was read, or null if there was nothing", op.F)
			}
		}
		if a.Version != nil && *a.Version >= 0 {
			o.Version = histories.At(*a.Version)
		}
	case a.Type == "fail" || a.Type == "info":
		if a.Type == "fail" {
			o.Type = histories.Fail
		}
		o.Err = errors.New("the client answered " + a.Type)
		if !a.Error.IsNil() {
			o.Err = errors.New(a.Error.String())
		}
	default:
		o.Err = fmt.Errorf("the client answered with the type %q: expected ok, fail or info", a.Type)
	}
	if !op.changes() && o.Err != nil {
		o.Type = histories.Fail
	}
	return o
}

// words are the operations of clients on the keys of a model.
type words struct{ keyops.Words }

func wordsOf(model string) words { return words{keyops.Of(model)} }

// sentFunctions lists the functions that the clients of some workload call.
func sentFunctions() []string {
	sent := functions.Names(functions.Read, functions.Write, functions.CAS)
	for _, w := range keyops.Workloads() {
		words := wordsOf(w.Model)
		for _, name := range []string{words.Write, words.Read} {
			sent = xslices.AppendNew(sent, name)
		}
	}
	return sent
}

// registers are the keys of one run.
type registers struct {
	*cluster
	words
	prefix string
	key    atomic.Pointer[string] // one that was created
	first  *client                // creates them
	wrong  atomic.Pointer[error]  // the first answer that does not fit its request

	doubtful doubtfulAnswers
	idle     idleClients
	programs clientProgramStats

	surveying sync.Mutex
	scouts    map[string]surveyResult // by read path; "" for writes

	roleClients systems.PerNode[chan *roleClient] // each holds one while that is not in use

	probes  systems.PerNode[chan *client] // the clients of Accepts that are not in use
	startup time.Duration                 // how long a client takes to start and do a write
}

// Registers returns the registers of a run.
func (c *cluster) Registers(run, model string) systems.Registers {
	return &registers{cluster: c, words: wordsOf(model), prefix: "s" + run + "-", scouts: map[string]surveyResult{}}
}

// Resume implements systems.DataAbilities.Resume.
func (r *registers) Resume(keys []string) {
	for _, key := range keys {
		r.created(key)
	}
}

// Create creates a register by writing to it.
func (r *registers) Create(ctx context.Context, node, key string, value histories.Value) systems.Outcome {
	if err := r.begin(ctx, node); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: systems.Lasting(err)}
	}
	r.created(key)
	return r.first.Invoke(ctx, systems.Op{F: r.Write, Key: key, Value: value})
}

// created records a key that clients can read when they begin.
func (r *registers) created(key string) { r.key.Store(&key) }

// someKey returns such a key, or "".
func (r *registers) someKey() string {
	if key := r.key.Load(); key != nil {
		return r.prefix + *key
	}
	return ""
}

// begin opens the first client that writes.
func (r *registers) begin(ctx context.Context, node string) error {
	if r.first != nil && r.first.home == node {
		return nil
	}
	if _, err := r.proberFor(ctx, ""); err != nil {
		return err
	}
	begun := time.Now()
	c, err := r.open(ctx, node, "")
	if err != nil {
		return err
	}
	if routed, ok := c.conn.(*router); ok {
		routed.creates = true
	}
	r.startup = min(time.Since(begun), probeAttemptTimeout)
	if r.first != nil {
		err = r.first.Close()
	}
	r.first = c
	return err
}

// Open returns a client of a node for reads along path, or for writes if path is
// empty.
func (r *registers) Open(ctx context.Context, node, path string) (systems.Client, error) {
	r.programs.noteSeat(clientPurpose{node: node, path: path})
	c, err := r.open(ctx, node, path)
	if err != nil {
		return nil, systems.Lasting(err) // it has waited already
	}
	return c, nil
}

// newClient returns a client that is not connected yet.
func (r *registers) newClient(node, path string) (*client, error) {
	way, err := r.conn(node, path)
	return &client{conn: way, of: r, node: node, home: node, path: path, address: r.address(node)}, err
}

func (r *registers) open(ctx context.Context, node, path string) (*client, error) {
	if c := r.idle.take(node, path); c != nil {
		return c, nil
	}
	c, err := r.newClient(node, path)
	if err != nil {
		return nil, err
	}
	if c.scout, err = r.proberFor(ctx, path); err != nil {
		return nil, err
	}
	if r.isSharded() && (c.scout != nil || path == "") {
		_ = c.conn.Close() // it was not used
		c.conn = r.newRouter(node, path, c.scout == nil)
		c.scout = nil
	}
	if c.scout != nil {
		c.scout.registerHome(node)
		c.Identity()
	}
	if err := c.begin(ctx, nil); err != nil {
		r.programs.missing.Store(true)
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Remove fails: clients have no operation that removes a key.
func (r *registers) Remove(context.Context) error {
	return errors.New("clients of an experiment file cannot delete keys")
}

// Close ends the client that created the registers. It fails if a client gave an answer that
// does not fit its request: what was read is then missing in the history, and could be wrong.
func (r *registers) Close() (err error) {
	defer r.programs.ending.Wait()
	r.stopProbers()
	err = errors.Join(r.closeProbes(), r.idle.close())
	if remarks := r.Remarks(); remarks != nil && r.programs.missing.Load() { // there is no verdict to show them
		err = errors.Join(errors.New(remarks[0]), err)
	}
	if wrong := r.wrong.Load(); wrong != nil {
		err = errors.Join(*wrong, err)
	}
	if r.first != nil {
		err = errors.Join(err, r.first.Close())
	}
	return errors.Join(err, r.closeRoleClients())
}
