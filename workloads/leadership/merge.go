package leadership

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// wish is a client's request whose outcome the client has not learnt.
type wish struct {
	process int
	key     string
	ended   int // index of its info event, -1 if there is none
}

// Merge completes the history of a run with the changes that the system committed. The
// events are those of the clients, in order; the changes may be in any order. The result
// is a history in which every value that was ever true is written once, and no write has
// an unknown outcome.
//
// Each change that no client was told of becomes a write by the system, at the moment of its
// commit. That is so even if a request that timed out may have caused it: a write that began with
// that request would overlap every commit in between, and so hide their order. Such requests are
// recorded as failed, since the system's writes account for all that they did.
//
// An acknowledged write that is not among the changes is kept as it is: the system has
// lost it. A last event, histories.StoreHas, tells that apart from a change which only brokers lack.
//
// If the history declares the path role as ordered per key, torn reads on it are recorded as failed.
//
// The history may also have partitions that clients produce to and fetch from. Their values are
// data and not leaders, so their operations stay as they are, and their changes are left out.
func Merge(events []histories.Event, truth []protocol.Change) []histories.Event {
	data := dataKeys(events)
	truth = slices.DeleteFunc(slices.Clone(truth), func(c protocol.Change) bool { return data[c.Partition.String()] })
	slices.SortStableFunc(truth, func(a, b protocol.Change) int { return cmp.Compare(a.Order, b.Order) })
	events = withoutTornReads(events, truth)
	bound(truth, events)
	m := merger{acknowledged: map[string]bool{}, open: map[int]*wish{}, data: data}
	for i := range events {
		m.look(i, &events[i])
	}
	writes := m.systemWrites(truth)
	m.settle(events, &writes)
	merged := m.interleave(events, writes)
	if has := findStoredWrites(events, truth); len(has.Keys) > 0 {
		e := has.Event()
		e.Index = len(merged)
		e.Time = merged[len(merged)-1].Time
		merged = append(merged, e)
	}
	return merged
}

// dataKeys returns the partitions that clients produce to or fetch from. A produce is a write of a
// number, and a move is a write without a value.
func dataKeys(events []histories.Event) map[string]bool {
	keys := map[string]bool{}
	for i := range events {
		e := &events[i]
		if _, produces := e.Value.AsInt(); e.Type == histories.Invoke && (produces || e.Path == protocol.FetchPath) {
			key, _ := e.Key.AsString()
			keys[key] = true
		}
	}
	return keys
}

// bound moves changes that were dated by a wall clock to where their order allows them:
// not after an answer that reports them or a later change, and not before the change that
// they follow. Then a wrong clock affects only lags.
//
// A change with a ClockError is moved likewise, but by at most that error. An answer that
// came even earlier did report a change that was not committed yet.
func bound(truth []protocol.Change, events []histories.Event) {
	told := map[string]time.Duration{} // when a client was first told
	for i := range events {
		if e := &events[i]; e.Type == histories.OK && e.Process.IsClient() {
			key, _ := e.Key.AsString()
			value, _ := e.Value.AsString()
			if _, before := told[id(key, value)]; !before {
				told[id(key, value)] = time.Duration(e.Time)
			}
		}
	}
	latest := time.Duration(math.MaxInt64)
	for i := len(truth) - 1; i >= 0; i-- {
		c := &truth[i]
		if at, is := told[id(c.Partition.String(), Text(c.Leader, c.Epoch))]; is {
			latest = min(latest, at)
		}
		if c.Wall {
			c.At = min(c.At, latest)
		} else {
			c.At = min(c.At, max(latest, c.At-c.ClockError))
		}
	}
	for i := 1; i < len(truth); i++ {
		if truth[i].Wall || truth[i].ClockError > 0 {
			truth[i].At = max(truth[i].At, truth[i-1].At)
		}
	}
}

type merger struct {
	acknowledged map[string]bool // key and value
	open         map[int]*wish
	wishes       []*wish
	system       int // the process of the system's own writes
	dropped      map[int]bool
	data         map[string]bool // see dataKeys
}

func id(key, value string) string { return key + " " + value }

func (m *merger) look(i int, e *histories.Event) {
	if !e.Process.IsClient() {
		return
	}
	m.system = max(m.system, e.Process.Client+1)
	key, _ := e.Key.AsString()
	if e.F != "write" || m.data[key] {
		return
	}
	switch e.Type {
	case histories.Invoke:
		m.open[e.Process.Client] = &wish{process: e.Process.Client, key: key, ended: -1}
		m.wishes = append(m.wishes, m.open[e.Process.Client])
		return
	case histories.OK:
		value, _ := e.Value.AsString()
		m.acknowledged[id(key, value)] = true
		m.forget(e.Process.Client)
	case histories.Fail:
		m.forget(e.Process.Client)
	case histories.Info:
		if w := m.open[e.Process.Client]; w != nil {
			w.ended = i
		}
	}
	delete(m.open, e.Process.Client)
}

func (m *merger) forget(process int) {
	if w := m.open[process]; w != nil {
		m.wishes = slices.DeleteFunc(m.wishes, func(o *wish) bool { return o == w })
	}
}

// placed is an event to be inserted at a time.
type placed struct {
	at    int64
	event histories.Event
}

// systemWrites returns a write for each change that no client was told of.
func (m *merger) systemWrites(truth []protocol.Change) []placed {
	var out []placed
	overlapping := m.system
	for _, c := range truth {
		key, value := c.Partition.String(), Text(c.Leader, c.Epoch)
		if m.acknowledged[id(key, value)] {
			continue
		}
		e := histories.Event{
			Time: int64(c.At), F: "write", Key: histories.String(key), Value: histories.String(value),
			Process: histories.Process{Client: m.system},
		}
		if c.Early > 0 { // others may be in progress meanwhile
			overlapping++
			e.Process.Client = overlapping
		}
		invoke := e
		invoke.Type, invoke.Time = histories.Invoke, int64(c.At-c.Early)
		out = append(out, placed{invoke.Time, invoke})
		e.Type, e.Version = histories.OK, histories.At(int64(c.Epoch))
		out = append(out, placed{int64(c.At), e})
	}
	return out
}

// settle completes the requests whose outcome clients never learnt: the info event is
// removed, and the write fails at the end of the history.
func (m *merger) settle(events []histories.Event, writes *[]placed) {
	m.dropped = map[int]bool{}
	last := int64(0)
	if n := len(events); n > 0 {
		last = events[n-1].Time
	}
	for _, w := range m.wishes {
		if w.ended >= 0 {
			m.dropped[w.ended] = true
		}
		*writes = append(*writes, placed{last, histories.Event{
			Time: last, Process: histories.Process{Client: w.process}, Type: histories.Fail, F: "write",
			Key: histories.String(w.key), Error: "no change that the system committed is put down to it",
		}})
	}
	slices.SortStableFunc(*writes, func(a, b placed) int { return cmp.Compare(a.at, b.at) })
}

// interleave inserts the writes where they belong: before everything that happened later,
// and before the answers of the same moment, which may already report them.
func (m *merger) interleave(events []histories.Event, writes []placed) []histories.Event {
	out := make([]histories.Event, 0, len(events)+len(writes))
	add := func(e histories.Event) {
		e.Index = len(out)
		out = append(out, e)
	}
	next := 0
	invoked := map[int]bool{}
	put := func() {
		add(writes[next].event)
		next++
	}
	for i := range events {
		e := &events[i]
		for next < len(writes) && (writes[next].at < e.Time || writes[next].at == e.Time && e.Type != histories.Invoke &&
			(writes[next].event.Type == histories.Invoke || writes[next].event.Process.Client >= m.system || invoked[writes[next].event.Process.Client])) {
			put()
		}
		if m.dropped[i] {
			continue
		}
		if e.Type == histories.Invoke && e.F == "write" {
			invoked[e.Process.Client] = true
		}
		add(*e)
	}
	for next < len(writes) {
		put()
	}
	return out
}
