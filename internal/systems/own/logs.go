package own

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Logs returns the logs of a run. A client sends one message at a time, whose offset is the
// version of the answer:
//
//	{"id":4,"type":"invoke","f":"send","key":"s41-k0","value":7}
//	{"id":4,"type":"ok","f":"send","key":"s41-k0","value":7,"version":12}
//
// A poll names the offset from which to read.
//
//	{"id":5,"type":"invoke","f":"poll","key":"s41-k0","value":12}
//	{"id":5,"type":"ok","f":"poll","key":"s41-k0","value":[[12,7],[13,9]]}
func (c *cluster) Logs(_ context.Context, run string, count int) (systems.Logs, error) {
	return &logs{c.Registers(run, "log").(*registers), count}, nil
}

type logs struct {
	*registers
	count int
}

func (l *logs) Count() int { return l.count }

// Open returns a client. One that sends connects to a node that accepts writes.
func (l *logs) Open(ctx context.Context, node string, role systems.Role) (systems.Messenger, error) {
	path := ""
	switch {
	case role == systems.Reader:
		path = l.reads[0].Name
	case role != systems.Sender:
		return nil, fmt.Errorf("no %s: %w", role, errors.ErrUnsupported)
	case len(l.writes) > 0 && !slices.Contains(l.writes, node):
		node = l.writes[slices.Index(l.names(), node)%len(l.writes)]
	}
	c, err := l.open(ctx, node, path)
	if err != nil {
		return nil, systems.Lasting(err) // it has waited already
	}
	return newMessenger(c, l.count), nil
}

// messenger is a client of logs.
type messenger struct {
	systems.InTurn
	*client
}

func newMessenger(c *client, logs int) *messenger {
	m := &messenger{client: c}
	m.From, m.Send, m.Poll = make([]int64, logs), m.send, m.poll
	return m
}

func (m *messenger) send(ctx context.Context, message systems.Message) systems.Outcome {
	o := m.Invoke(ctx, systems.Op{F: "send", Key: logName(message.Log), Value: histories.Int(message.Value)})
	o.Node = cmp.Or(o.Node, m.node)
	return o
}

func (m *messenger) poll(ctx context.Context, log int, from int64) systems.Delivery {
	o := m.Invoke(ctx, systems.Op{F: "poll", Key: logName(log), Value: histories.Int(from), Path: m.path})
	d := systems.Delivery{Type: o.Type, Node: cmp.Or(o.Node, m.node), Err: o.Err}
	o.Value.EachElement(func(pair histories.Value) {
		offset, value, _ := pair.AsPair()
		message := systems.Message{Log: log}
		message.Value, _ = value.AsInt()
		if at, told := offset.AsInt(); told {
			message.Offset = histories.At(at)
		}
		d.Polled = append(d.Polled, message)
	})
	return d
}

func logName(i int) string { return fmt.Sprint("k", i) }

// messages returns what was polled as pairs of offsets and numbers, or an error that says what
// is wrong with it.
func messages(answer histories.Value) (histories.Value, error) {
	all, isList := answer.Elements()
	if !isList && !answer.IsNil() {
		return answer, fmt.Errorf("the client answered a poll with the value %s: expected a list of messages, each as [offset, message]", keyops.AsJSON(answer))
	}
	for i := range all {
		offset, value, isPair := all[i].AsPair()
		offset, value = keyops.Words{}.Normal(offset), keyops.Words{}.Normal(value)
		_, hasOffset := offset.AsInt()
		if _, isNumber := value.AsInt(); !isPair || !isNumber || !hasOffset && !offset.IsNil() {
			return answer, fmt.Errorf("the client answered a poll with the message %s: expected [offset, message], such as [12, 7], or [null, 7] if the offset is unknown", keyops.AsJSON(all[i]))
		}
		all[i] = histories.List(offset, value)
	}
	return histories.List(all...), nil
}
