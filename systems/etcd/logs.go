package etcd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

var _ systems.Messaging = (*cluster)(nil)

// Logs returns one log, whose messages are all changes of keys: a write sends a message, and a
// watch polls messages. The offsets are revisions. There are count keys.
func (c *cluster) Logs(ctx context.Context, run string, count int) (systems.Logs, error) {
	l := &changes{c.registers(run), int64(count)}
	if err := l.begin(ctx, l.names[0]); err != nil {
		return l, err
	}
	return l, l.reserve()
}

type changes struct {
	*registers
	keys int64
}

func (l *changes) Count() int { return 1 }

// Open returns a client that writes keys, or one that watches all of them.
func (l *changes) Open(_ context.Context, node string, role systems.Role) (systems.Messenger, error) {
	switch role {
	case systems.Sender:
		w := &writer{client: l.client(node, ""), keys: l.keys}
		w.Send = w.send
		return w, nil
	case systems.Reader:
		return l.follow(node), nil
	}
	return nil, fmt.Errorf("no %s: %w", role, errors.ErrUnsupported)
}

// writer writes each message to the key whose number is the remainder of the message.
type writer struct {
	systems.InTurn
	*client
	keys int64
}

func (w *writer) send(ctx context.Context, m systems.Message) systems.Outcome {
	o := w.Invoke(ctx, systems.Op{F: "write", Key: strconv.FormatInt(m.Value%w.keys, 10), Value: histories.Int(m.Value)})
	o.Node = w.members[0].name
	return o
}

// follower is a client that wants to receive every change.
type follower struct {
	*subscription
	polls int

	mu    sync.Mutex
	news  []systems.Message
	wrong error // a change that cannot be understood
}

// pollsInARow is how often a follower polls before it interrupts its watch: a watch that is
// never interrupted would not show whether it can be resumed.
const pollsInARow = 20

func (l *changes) follow(node string) *follower {
	f := &follower{}
	f.subscription = l.subscribe(node, func(p keyValue) {
		n, err := p.number()
		key, notOurs := strconv.ParseInt(string(p.Key[len(l.prefix):]), 10, 64)
		f.mu.Lock()
		defer f.mu.Unlock()
		f.wrong = errors.Join(f.wrong, err, notOurs)
		// The same number for another key counts as another message.
		f.news = append(f.news, systems.Message{Value: n - n%l.keys + key, Offset: histories.At(p.ModRevision)})
	}, nil)
	return f
}

// Do returns the changes since the last call, once there are some.
func (f *follower) Do(ctx context.Context, _ bool, _ []systems.Message) (d systems.Delivery) {
	if f.polls++; f.polls%pollsInARow == 0 {
		f.resume()
	}
	d.Node = f.member.name
	for end := time.Now().Add(systems.PollFor); len(d.Polled) == 0 && d.Err == nil && time.Now().Before(end); time.Sleep(time.Millisecond) {
		f.mu.Lock()
		d.Polled, f.news, d.Err = f.news, nil, f.wrong
		f.mu.Unlock()
	}
	if len(d.Polled) == 0 && d.Err == nil {
		d.Err = f.refusal()
	}
	d.Type = histories.OK
	if d.Err != nil {
		d.Type = histories.Fail
	}
	return d
}

// Close ends the watch.
func (f *follower) Close() error {
	f.close()
	return nil
}
