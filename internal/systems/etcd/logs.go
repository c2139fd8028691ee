package etcd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Logs returns one log, whose messages are all changes of keys: a write or a delete sends a
// message, and a watch polls messages. The offsets are revisions. There are count lasting keys.
func (c *cluster) Logs(ctx context.Context, run string, count int) (systems.Logs, error) {
	l := &changes{registers: c.registers(run), keys: int64(count), compact: c.compact}
	if err := l.begin(ctx, l.names[0]); err != nil {
		return l, err
	}
	return l, l.reserveSpace()
}

type changes struct {
	*registers
	keys    int64
	compact bool
	// deletes has, for each key that a client asked to delete, the message that this stands for.
	deletes   sync.Map
	followers atomic.Int64
}

func (l *changes) Count() int { return 1 }

// Open returns a client that writes keys, or one that watches all of them.
func (l *changes) Open(_ context.Context, node string, role systems.Role) (systems.Messenger, error) {
	switch role {
	case systems.Sender:
		w := &writer{client: l.client(node, ""), changes: l}
		w.Send = w.send
		return w, nil
	case systems.Reader:
		return l.newFollower(node), nil
	}
	return nil, fmt.Errorf("no %s: %w", role, errors.ErrUnsupported)
}

// lasting returns the number of the key to which an odd message is written.
func (l *changes) lasting(message int64) int64 { return message / 2 % l.keys }

// passing begins the names of keys that are written once, and then deleted.
const passing = "passing-"

// writer writes an odd message to a lasting key. Even messages in turn create a key of their own,
// and delete it.
type writer struct {
	systems.InTurn
	*client
	changes *changes
	created string // the key to delete next
}

func (w *writer) send(ctx context.Context, m systems.Message) (o systems.Outcome) {
	write := systems.Op{F: "write", Value: histories.Int(m.Value)}
	switch {
	case m.Value%2 != 0:
		write.Key = strconv.FormatInt(w.changes.lasting(m.Value), 10)
		o = w.Invoke(ctx, write)
	case w.created == "":
		write.Key = passing + strconv.FormatInt(m.Value, 10)
		if o = w.Invoke(ctx, write); o.Type == histories.OK {
			w.created = write.Key
		}
	default:
		w.changes.deletes.Store(w.created, m.Value)
		o, w.created = w.delete(ctx, w.created), ""
	}
	o.Node = w.members[0].name
	return o
}

func (w *writer) delete(ctx context.Context, key string) systems.Outcome {
	if err := w.reserveSpace(); err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	var done deleteResponse
	err := w.members[0].call(ctx, "kv/deleterange", rangeRequest{Key: w.key(key)}, &done)
	if err == nil && done.Deleted == 0 {
		err = refusedError{fmt.Errorf("the key %s, whose write was acknowledged, does not exist", key)}
	}
	if err != nil {
		return systems.Outcome{Type: writeType(err), Err: err}
	}
	return systems.Outcome{Type: histories.OK, Version: histories.At(done.Header.Revision)}
}

// message returns the message that a change stands for. A change that no client asked for, such as
// a number under another key, stands for one that was never sent.
func (l *changes) message(p keyValue) (systems.Message, error) {
	m := systems.Message{Value: -p.ModRevision, Offset: histories.At(p.ModRevision)}
	name := strings.TrimPrefix(string(p.Key), l.prefix)
	if p.deleted {
		if n, asked := l.deletes.Load(name); asked {
			m.Value = n.(int64)
		}
		return m, nil
	}
	n, err := p.number()
	if name == strconv.FormatInt(l.lasting(n), 10) || name == passing+strconv.FormatInt(n, 10) {
		m.Value = n
	}
	return m, err
}
