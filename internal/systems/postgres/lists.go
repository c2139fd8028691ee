package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// lists are keys that hold a list each.
type lists struct {
	*keys
	creating sync.Mutex
	made     bool // the table
}

// Lists returns the lists of a run.
func (d *directory) Lists(run string) systems.Keys {
	return &lists{keys: newKeys(d, run, `select row_number() over (order by k, place), element, place, k
		from %s.lists, unnest(string_to_array(elements, ' ')) with ordinality as t (element, place)`)}
}

// create creates the table, unless an earlier call has.
func (l *lists) create(ctx context.Context, node string) error {
	l.creating.Lock()
	defer l.creating.Unlock()
	if l.made {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	err := l.createTables(ctx, node, "lists (k text primary key, elements text)")
	l.made = err == nil
	return err
}

// Open returns a client that prefers node, once it is connected.
func (l *lists) Open(ctx context.Context, node, path string) (systems.Client, error) {
	if err := l.create(ctx, node); err != nil {
		return nil, err
	}
	c := &transactor{connection{directory: l.directory, node: node, path: path}, l.schema}
	_, err := c.open(ctx)
	return c, err
}

// transactor does transactions on the lists of one run.
type transactor struct {
	connection
	schema string
}

// Prepare has nothing to do.
func (t *transactor) Prepare(context.Context, *systems.Op) error { return nil }

// Identity is the same whatever the client is connected to.
func (t *transactor) Identity() string { return "" }

// Invoke does a transaction. Its steps are known in advance, so they are sent together,
// and the server treats them as one transaction.
func (t *transactor) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	steps, ok := op.Value.AsTransaction()
	if !ok {
		return systems.Outcome{Type: histories.Fail, Err: fmt.Errorf("expected a transaction, found %s of %s", op.F, op.Value)}
	}
	if _, err := t.open(ctx); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	var statements []string
	for _, s := range steps {
		key := quoted(s.Key.String())
		if s.Changes() {
			statements = append(statements, fmt.Sprintf(`insert into %s.lists as l values (%s, '%s')
				on conflict (k) do update set elements = l.elements || ' ' || excluded.elements`, t.schema, key, s.Value))
		} else {
			statements = append(statements, fmt.Sprintf("select elements from %s.lists where k = %s", t.schema, key))
		}
	}
	results, err := t.transact(ctx, statements...)
	o := t.outcome(err)
	if o.Type == histories.Info && t.path != "" {
		o.Type = histories.Fail // it changed nothing
	}
	if o.Type != histories.OK {
		return o
	}
	for i := range steps {
		if steps[i].Changes() {
			continue
		}
		if steps[i].Value, err = list(results[i].Rows); err != nil {
			return systems.Outcome{Type: histories.Info, Err: err} // its appends are committed
		}
	}
	o.Value = histories.Transaction(steps...)
	return o
}

// list parses the list that a statement returned, if there is one.
func list(r rows) (histories.Value, error) {
	var elements []histories.Value
	if len(r) > 0 {
		for _, word := range strings.Fields(string(r[0][0])) {
			n, err := strconv.ParseInt(word, 10, 64)
			if err != nil {
				return histories.Value{}, errors.New("a list contains an element that no client appended: does another program write to it?")
			}
			elements = append(elements, histories.Int(n))
		}
	}
	return histories.List(elements...), nil
}
