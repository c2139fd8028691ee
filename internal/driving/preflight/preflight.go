// Package preflight does each operation of a workload on spare keys, before the load. It finds mistakes in a
// user's client before these look like bugs of the system.
//
// A mistake shows every time, and a bug of the system seldom does. So a check is repeated, and passes
// as soon as one node has given the right answer once.
package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Kind is what a check has found.
type Kind int

// The kinds.
const (
	Refused       Kind = iota // an operation does not succeed
	Misread                   // a read does not return what was written
	NotAdded                  // a second addition replaces the first
	NotSwapped                // a read does not show a cas, or a cas fails that should succeed
	AlwaysSwapped             // a cas does not fail that should
	NotAbsent                 // a key that nobody wrote has a value
	OffsetIgnored             // a poll begins too early
)

// Mistake is the error of a check that is worth another round, until the time is up.
type Mistake struct {
	Err error
	// Unserved is set if the operation was refused or not answered. The cluster may just have failed to form.
	Unserved bool
	// Stale is set if more time may mend it.
	Stale bool
}

func (m *Mistake) Error() string { return m.Err.Error() }
func (m *Mistake) Unwrap() error { return m.Err }

// Exchange is an operation that a client has done.
type Exchange interface {
	Result() systems.Outcome
	AskedNode() string
	// LooksLikeError reports whether the answer claimed success and looks like an error, and whether it had no value.
	LooksLikeError() (doubtful, empty bool)
}

// Sender does an operation once.
type Sender[E Exchange] func(context.Context, systems.Op) E

// Checks are the checks of one client.
type Checks[E Exchange] struct {
	keyops.Words
	// FinalPath is the read path on which all nodes must agree before the load, and before the final reads.
	FinalPath string
	// Timeout limits an operation, and Settle the wait for a write on a path that may lag.
	Timeout, Settle time.Duration
	// ArrivalTimeout is how long a write may take to reach a node, and how long a check may get wrong answers.
	ArrivalTimeout time.Duration

	Writer Sender[E]
	// Readers are the nodes that get reads. OpenReader returns a client of one, which is about to read key.
	Readers    []string
	OpenReader func(ctx context.Context, node, path, key string) (_ Sender[E], release func(), _ error)
	// Explain says what the user has to change.
	Explain func(kind Kind, e E, problem error) *Mistake

	keys  int    // how many were used
	shown string // the last key that was read back
}

const (
	// electionTimeout is how long a check may get refusals or no answers.
	electionTimeout = 20 * time.Second
	// The pause between two rounds of a check doubles from the first of these to the second.
	minRetryPause = 2 * time.Millisecond
	maxRetryPause = 250 * time.Millisecond
)

// Run checks the writes and some read paths. A check that fails returns a *Mistake.
func (c *Checks[E]) Run(ctx context.Context, paths []systems.Path) error {
	scripts := scriptsOf(c.Words)
	for _, path := range paths {
		for _, s := range scripts {
			if err := c.readBack(ctx, path, s); err != nil {
				return err
			}
		}
		scripts = scripts[:1]
		if err := c.Repeat(ctx, 0, func() error { return c.readAbsent(ctx, path.Name) }); err != nil {
			return err
		}
	}
	if c.Model == "log" {
		return c.Repeat(ctx, 0, func() error { return c.pollOn(ctx, paths[0].Name) })
	}
	return nil
}

// WrittenKey returns a key that Run has written.
func (c *Checks[E]) WrittenKey() string { return c.shown }

// Repeat does rounds of a check until one returns no *Mistake. Stale answers may go on for lag.
func (c *Checks[E]) Repeat(ctx context.Context, lag time.Duration, round func() error) error {
	const minRounds = 4 // even if each is slow
	var served, unserved time.Duration
	pause := minRetryPause
	last := time.Now()
	for rounds := 1; ; rounds++ {
		err := round()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		m, ok := errors.AsType[*Mistake](err)
		if !ok {
			return err
		}
		spent := &served
		timeout := c.ArrivalTimeout
		if m.Unserved {
			spent = &unserved
			timeout = max(electionTimeout, c.Settle)
		} else if m.Stale {
			timeout = max(c.ArrivalTimeout, lag)
		}
		*spent += time.Since(last)
		last = time.Now()
		if *spent >= timeout && rounds >= minRounds {
			return m
		}
		time.Sleep(pause)
		pause = min(2*pause, maxRetryPause)
	}
}

func (c *Checks[E]) newKey() string {
	c.keys++
	return "p" + strconv.Itoa(c.keys)
}

// Do tries an operation a few times until it succeeds, so that a script gets through even if refusals
// are frequent. A write that is done twice costs only a round. It prefers a failure to an unknown outcome.
func (c *Checks[E]) Do(ctx context.Context, send Sender[E], op systems.Op) (best E) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	const maxTries = 3
	for try := range maxTries {
		e := send(ctx, op)
		if try == 0 || e.Result().Type != histories.Info || best.Result().Type != histories.Fail {
			best = e
		}
		if e.Result().Type == histories.OK || ctx.Err() != nil {
			break
		}
	}
	return best
}

func (c *Checks[E]) refusalError(e E, f string) error {
	return c.Explain(Refused, e, fmt.Errorf("no %s through %s succeeds", f, e.AskedNode()))
}

// readBack checks that a path shows what a script wrote. Each round writes a new key, since a write
// with an unknown outcome spoils its key. It reads an older one: that has had time to spread, and no
// cache remembers it as absent.
func (c *Checks[E]) readBack(ctx context.Context, path systems.Path, s script) error {
	lag := c.Settle
	if path.Promise == string(verdicts.Linearizable) {
		lag = 0
	}
	// FinalPath has to show writes, whatever it promises.
	mayMiss := path.Promise == string(verdicts.None) && path.Name != c.FinalPath
	const maxKeys = 16
	var written []string
	rounds := 0
	return c.Repeat(ctx, lag, func() error {
		if len(written) < maxKeys {
			key := c.newKey()
			if err := c.runScript(ctx, s, key); err != nil {
				return err
			}
			written = append(written, key)
		}
		c.shown = written[rounds/2%maxKeys]
		rounds++
		return c.onAnyNode(ctx, path.Name, func(send Sender[E]) error {
			e := c.Do(ctx, send, c.Reading(c.shown, path.Name))
			switch o := e.Result(); {
			case o.Type != histories.OK:
				return c.refusalError(e, c.Read)
			case hasWantedContent(c.Words, o.Value, s.want), mayMiss && c.Impossible(o.Value) == nil:
				return nil
			}
			m := c.Explain(s.otherwise, e, fmt.Errorf("after %s, no %s by %s returns %s", s.about, c.Read, path.Name, keyops.AsJSON(s.want)))
			m.Stale = m.Stale || s.otherwise != Misread
			return m
		})
	})
}

// runScript does the operations of a script on a key.
func (c *Checks[E]) runScript(ctx context.Context, s script, key string) error {
	var undecided error
	for _, step := range s.steps {
		op := step.toOp(c.Words, key)
		e := c.Do(ctx, c.Writer, op)
		switch outcome := e.Result().Type; {
		case step.fails && outcome != histories.Fail:
			undecided = c.Explain(AlwaysSwapped, e, errors.New("a cas that expects another value than its key has does not fail"))
			if outcome == histories.OK { // otherwise the next step shows whether the node serves
				return undecided
			}
		case step.fails, outcome == histories.OK:
		case op.F == "cas" && outcome == histories.Fail:
			return c.Explain(NotSwapped, e, errors.New("a cas that expects the value of its key fails"))
		default:
			return c.refusalError(e, op.F)
		}
	}
	return undecided
}

// readAbsent checks that a path finds nothing under a new key, or in a queue that was emptied.
func (c *Checks[E]) readAbsent(ctx context.Context, path string) error {
	key := c.newKey()
	problem := fmt.Errorf("a key that nobody wrote is not absent for a %s by %s", c.Read, path)
	if c.Model == "queue" {
		key = c.shown
		problem = fmt.Errorf("a queue whose element was taken is not empty for a dequeue by %s", path)
	}
	return c.onAnyNode(ctx, path, func(send Sender[E]) error {
		filled := c.shown
		if c.Model == "queue" {
			filled = c.newKey()
			c.Do(ctx, c.Writer, c.Writing(filled, Sample))
		}
		e := c.Do(ctx, send, c.Reading(key, path))
		o := e.Result()
		if o.Type == histories.OK && c.Content(o.Value) == c.Nothing() {
			return nil
		}
		doubtful, empty := e.LooksLikeError()
		if doubtful && empty && c.Read == "read" { // these workloads read only keys that they wrote
			return nil
		}
		m := c.Explain(NotAbsent, e, problem)
		if o.Type != histories.OK && !doubtful {
			m.Unserved = c.Do(ctx, send, c.Reading(filled, path)).Result().Type != histories.OK
		}
		return m
	})
}

// pollOn checks that a poll begins at its offset.
func (c *Checks[E]) pollOn(ctx context.Context, path string) error {
	first := func(e E) histories.Value {
		messages, _ := e.Result().Value.Elements()
		return append(messages, histories.Nil)[0]
	}
	return c.onAnyNode(ctx, path, func(send Sender[E]) error {
		op := c.Reading(c.shown, path)
		message := first(c.Do(ctx, send, op))
		position, _, _ := message.AsPair()
		offset, known := position.AsInt()
		if !known {
			return nil
		}
		op.Value = histories.Int(offset + 1)
		e := c.Do(ctx, send, op)
		if first(e) != message {
			return nil
		}
		return c.Explain(OffsetIgnored, e, errors.New("a poll returns a message from before its offset"))
	})
}

// onAnyNode does a check with a reader of each node until it passes. Otherwise it returns the first
// error, since the other nodes may just be behind.
func (c *Checks[E]) onAnyNode(ctx context.Context, path string, check func(Sender[E]) error) (first error) {
	for _, node := range c.Readers {
		send, release, err := c.OpenReader(ctx, node, path, c.shown)
		if err != nil {
			return err
		}
		err = check(send)
		release()
		if err == nil {
			return nil
		}
		first = cmp.Or(first, err)
	}
	return first
}
