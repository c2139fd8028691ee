package own

import (
	"context"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/systems"
)

// masks hide the secrets of a text.
type masks struct {
	all secrets.Mask
	// ofValues hides only the secrets from the environment. A password in the file may be a word such
	// as master, which a value or a role can be too.
	ofValues secrets.Mask
}

func secretsOf(text string) masks { return masks{secrets.Of(text), secrets.OfVariables(text)} }

func (s masks) hide(text string) string { return s.all.Hide(text) }

// Masker returns a function that replaces the secrets of the file with placeholders.
func (s *System) Masker() func(string) string { return s.masks().hide }

// Source returns the text of the file.
func (s *System) Source() string { return string(s.text) }

// hideIn hides secrets in a value. Numbers stay, even in quotes: they are what clients wrote.
func hideIn(mask secrets.Mask, v histories.Value) histories.Value {
	if v.Kind() == histories.ListKind {
		elements, _ := v.Elements()
		for i := range elements {
			elements[i] = hideIn(mask, elements[i])
		}
		return histories.List(elements...)
	}
	text := v.String()
	if hidden := mask.Hide(text); hidden != text && !v.IsNil() && keyops.Number(text).Kind() != histories.IntKind {
		return histories.String(hidden)
	}
	return v
}

// hideInOutcome returns an outcome as it may be recorded.
func (s masks) hideInOutcome(op operation, o systems.Outcome) systems.Outcome {
	if s.all.IsZero() {
		return o
	}
	if op.F != "txn" { // whose steps have to match the steps of its request
		o.Value = hideIn(s.ofValues, o.Value)
	}
	if o.Err != nil {
		o.Err = hiddenError{o.Err, s.hide(o.Err.Error())}
	}
	return o
}

// hiddenError is an error with another text.
type hiddenError struct {
	error
	text string
}

func (e hiddenError) Error() string { return e.text }
func (e hiddenError) Unwrap() error { return e.error }

// maskedConn is a conn whose errors and transcripts have no secrets. Values stay as they are until they are understood, since a
// role such as primary may be the value of a variable too.
type maskedConn struct {
	conn
	masks
}

func (s masks) wrapConn(c conn) conn {
	if s.all.IsZero() {
		return c
	}
	return maskedConn{c, s}
}

func (d maskedConn) ask(ctx context.Context, op operation) (answer, error) {
	a, err := d.conn.ask(ctx, op)
	a.Error = hideIn(d.all, a.Error)
	if err != nil {
		err = hiddenError{err, d.hide(err.Error())}
	}
	return a, err
}

func (d maskedConn) last() (asked, answered string) {
	asked, answered = d.conn.last()
	return d.hide(asked), d.hide(answered)
}
