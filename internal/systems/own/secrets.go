package own

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Any command, header, query or body of a file may have a secret. So none of them is stored or printed: messages
// name their lines instead. This file hides the parts of them that nodes and clients repeat.

// mask hides the secrets of a file.
type mask struct{ secrets.Mask }

func (f *file) findSecrets() mask {
	texts := secrets.Texts{Commands: []string{f.client, f.command, f.setup, f.ready, f.leader, f.keyLeader}}
	for _, n := range f.nodes {
		texts.Commands = append(texts.Commands, n.command)
	}
	for _, own := range f.faults {
		texts.Commands = append(texts.Commands, own.begin, own.heal)
	}
	if f.http != nil {
		texts.Requests = slices.Sorted(maps.Values(f.http.ops))
		texts.Headers = slices.Sorted(maps.Values(f.http.headers))
	}
	if f.role != nil {
		texts.Commands = append(texts.Commands, f.role.command)
		texts.Requests = append(texts.Requests, f.role.request)
	}
	return mask{texts.Mask()}
}

// Secrets implements systems.SystemAbilities.Secrets.
func (s *System) Secrets() secrets.Mask { return s.mask().Mask }

// quotable matches a word that is short and plain enough to be a mistyped name or number.
var quotable = regexp.MustCompile(`^[\w./+:${}-]{0,24}$`)

// quoteIfPlain describes a text of the file for an error. A misplaced command or header is not quoted.
func quoteIfPlain(text string) string { return quoteOr(text, "another text") }

// quoteName is like quoteIfPlain after words such as "no setting".
func quoteName(text string) string { return quoteOr(text, "of that name") }

func quoteOr(text, description string) string {
	if quotable.MatchString(text) {
		return strconv.Quote(text)
	}
	return description
}

// withoutLiterals fills in the placeholders of a query or a body, and replaces all other text with an ellipsis.
func withoutLiterals(text string, values map[string]string) (shown string) {
	holes := hole.FindAllString(text, -1)
	for i, literal := range hole.Split(text, -1) {
		if literal != "" {
			shown += "…"
		}
		if i < len(holes) {
			filled, _ := fill(holes[i], values) // the request reports an unknown name
			shown += filled
		}
	}
	return shown
}

// hideInValue hides secrets in a value. Numbers stay, even in quotes: they are what clients wrote.
func (m mask) hideInValue(v histories.Value) histories.Value {
	if v.IsNil() || v.Kind() == histories.IntKind {
		return v
	}
	if v.Kind() == histories.ListKind {
		elements, _ := v.Elements()
		return m.hideInList(v, elements)
	}
	text := v.String()
	if hidden := m.Hide(text); hidden != text && keyops.Number(text).Kind() != histories.IntKind {
		return histories.String(hidden)
	}
	return v
}

func (m mask) hideInList(list histories.Value, elements []histories.Value) histories.Value {
	isChanged := false
	for i, element := range elements {
		elements[i] = m.hideInValue(element)
		isChanged = isChanged || elements[i] != element
	}
	if isChanged {
		return histories.List(elements...)
	}
	return list
}

// hideInOutcome returns an outcome as it may be recorded.
func (m mask) hideInOutcome(op operation, o systems.Outcome) systems.Outcome {
	if op.F != "txn" { // whose steps have to match the steps of its request
		o.Value = m.hideInValue(o.Value)
	}
	o.Node = secrets.HideInURLs(o.Node)
	o.Err = m.hideInError(o.Err)
	return o
}

func (m mask) hideInError(err error) error { return secrets.HideInError(err, m.Hide) }

// maskedConn is a conn whose errors and transcripts have no secrets. Values stay as they are until they are understood, since a
// role such as primary may be the value of a variable too.
type maskedConn struct {
	conn
	mask
}

func (d maskedConn) ask(ctx context.Context, op operation) (answer, error) {
	a, err := d.conn.ask(ctx, op)
	a.Error = d.hideInValue(a.Error)
	return a, d.hideInError(err)
}

func (d maskedConn) last() (asked, answered string) {
	asked, answered = d.conn.last()
	return d.Hide(asked), d.Hide(answered)
}
