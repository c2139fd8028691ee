package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// closeTimeout limits how long to wait for a server when a client disconnects, and
// quietTimeout how long to wait for transactions whose clients are gone.
const (
	closeTimeout = 500 * time.Millisecond
	quietTimeout = 10 * time.Second
)

// keys are the rows that the clients of one run work on, in the run's own schema. What is
// there at the end was committed permanently.
type keys struct {
	*directory
	schema string
	// committed selects a number, a value, a version and a key of each write.
	committed string
	log       *histories.Log // set once it was read
	logErr    error          // why it could not be read
	created   atomic.Bool    // the schema may exist
}

func newKeys(d *directory, run, committed string) *keys {
	schema := schemaPrefix + run
	d.keys = &keys{directory: d, schema: schema, committed: fmt.Sprintf(committed, schema)}
	return d.keys
}

// Nodes lists the servers.
func (k *keys) Nodes() []string { return k.names() }

// read reads from the primary what was committed. It waits for transactions whose clients
// are gone.
func (k *keys) read(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, quietTimeout)
	defer cancel()
	err := systems.Await(ctx, k, "transactions to end whose clients have gone", func() error {
		busy, err := k.ask(ctx, k.primaryNow(), `select count(*) from pg_stat_activity
			where backend_type = 'client backend' and state <> 'idle' and pid <> pg_backend_pid() and query like '%`+k.schema+`%'`)
		if err == nil && busy > 0 {
			err = fmt.Errorf("%d go on", busy)
		}
		return err
	})
	if err != nil {
		return err
	}
	lines, err := k.tell(ctx, k.primaryNow(), k.committed)
	if err != nil {
		return err
	}
	log := &histories.Log{Complete: true}
	for i, line := range lines {
		n, err1 := lines.number(i, 0)
		v, err2 := lines.number(i, 1)
		version, err3 := lines.number(i, 2)
		if err := errors.Join(err1, err2, err3); err != nil {
			return err
		}
		log.Writes = append(log.Writes, histories.LogWrite{Order: n, Key: histories.String(string(line[3])), Value: histories.Int(v), Version: histories.At(version)})
	}
	k.log = log
	return nil
}

// Died returns nil: callers that wait for the servers themselves ask the servers.
func (k *keys) Died() error { return nil }

// Remove reads what was committed, and deletes it.
func (k *keys) Remove(ctx context.Context) error {
	if primary, err := k.Leader(ctx); err == nil { // there may be a new one that nobody reported
		k.lead(primary)
	}
	if k.created.Load() {
		k.logErr = k.read(ctx)
	}
	_, err := k.dropSchema(ctx, k.primaryNow(), k.schema)
	return err
}

// Close reads what was committed, unless that was already done.
func (k *keys) Close() error {
	if k.log != nil || k.logErr != nil || !k.created.Load() {
		return nil
	}
	return k.read(context.Background())
}

// registers are keys with one value each. PostgreSQL has no versions, so each value has a
// counter next to it. Every write adds a row to a log in the same statement.
type registers struct {
	*keys
	forget bool // write no log
}

// Forget makes writes leave no rows in the log.
func (r *registers) Forget() { r.forget = true }

// Registers returns the registers of one run.
func (d *directory) Registers(run, _ string) systems.Registers {
	return &registers{keys: newKeys(d, run, "select n, v, version, k from %s.log order by n")}
}

// Create creates a register with its first value.
func (r *registers) Create(ctx context.Context, node, key string, value histories.Value) systems.Outcome {
	err := r.createTables(ctx, node, "registers (k text primary key, v bigint, version bigint)", "log (n bigserial, k text, v bigint, version bigint)")
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	c := &connection{directory: r.directory, node: node}
	defer c.Close()
	if _, err := c.open(ctx); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	done, err := c.do(ctx, fmt.Sprintf(`with new as (insert into %[1]s.registers as r values (%[2]s, %[3]v, 0)
			on conflict (k) do update set v = excluded.v, version = r.version + 1 returning k, v, version)
		insert into %[1]s.log (k, v, version) select k, v, version from new returning version`, r.schema, quoted(key), value))
	o := c.outcome(err)
	if err == nil {
		version, _ := done.number(0, 0)
		o.Version = histories.At(version)
	}
	return o
}

// Open returns a client that prefers node, once it is connected.
func (r *registers) Open(ctx context.Context, node, path string) (systems.Client, error) {
	c := &client{connection{directory: r.directory, node: node, path: path}, r.schema, r.forget}
	_, err := c.open(ctx)
	return c, err
}

// client works on the registers of one run.
type client struct {
	connection
	schema string
	forget bool
}

var _ systems.Client = (*client)(nil)

// Prepare reads the register over the connection that writes it.
func (c *client) Prepare(ctx context.Context, op *systems.Op) error {
	o := c.read(ctx, op.Key)
	if o.Err != nil {
		return o.Err
	}
	op.ExpectedVersion, _ = o.Version.Get()
	if op.F == "cas" {
		op.Expected = o.Value
	}
	return nil
}

// errElse reports a conditional write that found another value or version.
var errElse = errors.New("another client wrote in the meantime")

// Invoke does op once.
func (c *client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	switch op.F {
	case "read":
		o := c.read(ctx, op.Key)
		if o.Type == histories.Info {
			o.Type = histories.Fail // it changed nothing
		}
		return o
	case "write", "cas":
		return c.write(ctx, op)
	}
	return systems.Outcome{Type: histories.Fail, Err: fmt.Errorf("a PostgreSQL register supports read, write and cas, not %q", op.F)}
}

func (c *client) read(ctx context.Context, key string) systems.Outcome {
	if _, err := c.open(ctx); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	seen, err := c.do(ctx, "select v, version from "+c.schema+".registers where k = "+quoted(key))
	o := c.outcome(err)
	if o.Type != histories.OK {
		return o
	}
	if len(seen) == 0 {
		return systems.Outcome{Type: histories.Fail, Node: o.Node, Err: systems.ErrNoRegister}
	}
	value, err1 := seen.number(0, 0)
	version, err2 := seen.number(0, 1)
	if err := errors.Join(err1, err2); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	o.Value, o.Version = histories.Int(value), histories.At(version)
	return o
}

func (c *client) write(ctx context.Context, op systems.Op) systems.Outcome {
	if _, err := c.open(ctx); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	condition := "k = " + quoted(op.Key)
	switch {
	case op.F == "cas":
		condition += " and v = " + quoted(op.Expected.String())
	case op.Conditional:
		condition += " and version = " + strconv.FormatInt(op.ExpectedVersion, 10)
	}
	write := "update " + c.schema + ".registers set v = " + quoted(op.Value.String()) + ", version = version + 1 where " + condition + " returning version, k, v"
	if !c.forget {
		write = "with new as (" + write + ") insert into " + c.schema + ".log (k, v, version) select k, v, version from new returning version"
	}
	done, err := c.do(ctx, write)
	o := c.outcome(err)
	switch {
	case err == nil && len(done) == 0:
		return systems.Outcome{Type: histories.Fail, Err: errElse, Conflict: op.Conditional}
	case err == nil:
		version, _ := done.number(0, 0)
		o.Version = histories.At(version)
	}
	return o
}

// Identity is the same whatever the client is connected to.
func (c *client) Identity() string { return "" }
