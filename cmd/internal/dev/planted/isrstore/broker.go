package isrstore

import (
	"context"
	"net/http"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

// entry is a "put", a "cas", a "get" that goes through the log, or the "start" of an epoch.
type entry struct {
	Epoch           int
	Op              string
	Key, Value, Old string `json:",omitempty"`
}

// record replaces the log from the offset At.
type record struct {
	At, HW  int
	Entries []entry `json:",omitempty"`
}

type request struct {
	entry
	done chan host.Answer
}

type fetch struct {
	From                     string
	Boot                     int64
	Epoch, Offset, LastEpoch int
}

type fetched struct {
	Entries    []entry
	HW         int
	Diverged   bool
	Epoch, End int // if diverged: the leader's last epoch up to LastEpoch, and where it ends
}

type progress struct {
	offset, sentTo   int
	sentAt, caughtUp time.Time
}

// A broker holds its lock while it syncs, so everything in log is durable.
type broker struct {
	sync.Mutex
	changed *sync.Cond
	*host.Host
	id      identity
	disk    journal[record]
	log     []entry
	hw      int
	state   map[string]string // the log up to hw
	savedHW int
	savedAt time.Time

	meta       metadata
	endEpoch   context.CancelFunc
	heardEpoch int // from the last heartbeat
	leaseUntil time.Time

	// The leader's.
	epochStart int
	followers  map[string]*progress
	proposal   *alterISR // the controller may have accepted it
	queue      []request
	waiting    map[int]chan host.Answer
}

var refused = host.Answer{Status: http.StatusMisdirectedRequest, Body: "not the leader, or too few replicas in sync"}

// StartBroker starts a broker with the state on its disk. It returns what clients and peers may call.
func StartBroker(h *host.Host) (host.Store, host.Methods) {
	b := &broker{Host: h, state: map[string]string{}, waiting: map[int]chan host.Answer{}, endEpoch: func() {}}
	b.changed = sync.NewCond(b)
	boots := openJournal(h.Files, "boots.log", func(id identity) { b.id = id })
	b.id.Boot = max(b.id.Boot+1, time.Now().UnixNano())
	if b.id.Disk == 0 {
		b.id.Disk = b.id.Boot
	}
	boots.add(b.id)
	b.disk = openJournal(h.Files, "data.log", func(r record) { b.log, b.savedHW = append(b.log[:r.At], r.Entries...), r.HW })
	b.commit(b.savedHW)
	b.Log.Printf("started with %d entries, high watermark %d", len(b.log), b.hw)
	go b.beat()
	go b.flush()
	go b.watchISR()
	context.AfterFunc(h.Context, b.wake)
	methods := host.Methods{}
	host.Handle(methods, "push", b.push)
	host.Handle(methods, "fetch", b.fetch)
	return b, methods
}

func (b *broker) wake() {
	b.Lock()
	defer b.Unlock()
	b.changed.Broadcast()
}

func (b *broker) leads() bool { return b.meta.Leader == b.Name && b.heardEpoch <= b.meta.Epoch }

// write replaces the log from an offset, and syncs.
func (b *broker) write(at int, entries ...entry) {
	if at < len(b.log) {
		b.Log.Printf("truncating from %d to %d entries", len(b.log), at)
	}
	if at < b.hw {
		b.Harm("truncated to %d, below the high watermark %d", at, b.hw)
		b.hw, b.savedHW, b.state = 0, 0, map[string]string{}
		b.commit(at)
	}
	if time.Since(b.savedAt) > checkpoint {
		b.savedHW, b.savedAt = b.hw, time.Now()
	}
	b.disk.add(record{at, b.savedHW, entries})
	b.log = append(b.log[:at], entries...)
	b.changed.Broadcast()
}

// commit raises the high watermark, applies the entries below it, and answers their clients.
func (b *broker) commit(hw int) {
	for ; b.hw < hw; b.hw++ {
		a := b.apply(b.log[b.hw])
		if done := b.waiting[b.hw]; done != nil {
			done <- a
			delete(b.waiting, b.hw)
		}
		b.changed.Broadcast()
	}
}

func (b *broker) apply(e entry) host.Answer {
	value, exists := b.state[e.Key]
	switch {
	case e.Op == "get" && !exists:
		return host.Absent
	case e.Op == "get":
		return host.Answer{Status: http.StatusOK, Body: value}
	case e.Op == "cas" && (!exists || value != e.Old):
		return host.Mismatch
	case e.Op != "start":
		b.state[e.Key] = e.Value
	}
	return host.Done
}

// endOf returns the log's last epoch that is not above the given one, and the offset at which it ends.
func (b *broker) endOf(epoch int) (int, int) {
	end := sort.Search(len(b.log), func(i int) bool { return b.log[i].Epoch > epoch })
	if end == 0 {
		return 0, 0
	}
	return b.log[end-1].Epoch, end
}

func (b *broker) beat() {
	for ; b.Runs(); time.Sleep(beatEvery) {
		sent := time.Now()
		if epoch, err := host.Call[int](b.Host, Controller, "heartbeat", heartbeat{b.Name, b.id}, rpcTimeout); err == nil {
			b.Lock()
			b.heardEpoch, b.leaseUntil = epoch, sent.Add(lease)
			b.Unlock()
		}
	}
}

func (b *broker) push(m metadata) (struct{}, bool) {
	b.Lock()
	defer b.Unlock()
	if m.Brokers[b.Name] != b.id { // meant for an earlier start
		return struct{}{}, false
	}
	if m.Version > b.meta.Version || (m.Version < b.meta.Version && b.Bites("old-push")) {
		b.adopt(m)
	}
	return struct{}{}, true
}

func (b *broker) adopt(m metadata) {
	old := b.meta
	b.meta, b.proposal = m, nil
	b.Log.Printf("version %d: epoch %d, leader %q, ISR %v", m.Version, m.Epoch, m.Leader, m.ISR)
	if m.Epoch != old.Epoch {
		b.endEpoch()
		for _, r := range b.queue {
			r.done <- refused
		}
		for _, done := range b.waiting {
			done <- host.Unknown
		}
		b.queue, b.waiting = nil, map[int]chan host.Answer{}
		if m.Leader == b.Name {
			b.epochStart, b.followers = len(b.log), map[string]*progress{}
			for name := range m.Brokers {
				b.followers[name] = &progress{caughtUp: time.Now()}
			}
			b.write(len(b.log), entry{Epoch: m.Epoch, Op: "start"})
		} else if m.Leader != "" {
			if old.Version == 0 && b.hw < len(b.log) && b.Bites("hw-truncate") {
				b.write(b.hw)
			}
			var ctx context.Context
			ctx, b.endEpoch = context.WithCancel(b.Context)
			go b.follow(ctx, m.Leader, m.Epoch)
		}
	}
	b.advance()
	b.changed.Broadcast()
}

// follow fetches from the leader until the epoch ends.
func (b *broker) follow(ctx context.Context, leader string, epoch int) {
	b.Lock()
	defer b.Unlock()
	for ctx.Err() == nil {
		f := fetch{From: b.Name, Boot: b.id.Boot, Epoch: epoch, Offset: len(b.log)}
		if f.Offset > 0 {
			f.LastEpoch = b.log[f.Offset-1].Epoch
		}
		b.Unlock()
		r, err := host.Call[fetched](b.Host, leader, "fetch", f, rpcTimeout)
		if err != nil {
			time.Sleep(retryAfter)
		}
		b.Lock()
		switch {
		case err != nil || ctx.Err() != nil:
		case r.Diverged:
			_, ownEnd := b.endOf(r.Epoch)
			b.write(min(r.End, ownEnd))
		default:
			if len(r.Entries) > 0 {
				b.write(f.Offset, r.Entries...)
			}
			b.commit(min(r.HW, len(b.log)))
		}
	}
}

// fetch notes what a follower has synced, and waits a while for something to send.
func (b *broker) fetch(f fetch) (fetched, bool) {
	b.Lock()
	defer b.Unlock()
	current := func() bool { return b.leads() && f.Epoch == b.meta.Epoch && f.Boot == b.meta.Brokers[f.From].Boot }
	if !current() || b.followers[f.From] == nil {
		return fetched{}, false
	}
	if epoch, end := b.endOf(f.LastEpoch); end < f.Offset || (epoch != f.LastEpoch && !b.Bites("skipped-epoch")) {
		return fetched{Diverged: true, Epoch: epoch, End: end}, true
	}
	p := b.followers[f.From]
	p.offset = f.Offset
	if f.Offset == len(b.log) {
		p.caughtUp = time.Now()
	} else if f.Offset >= p.sentTo && p.sentAt.After(p.caughtUp) {
		p.caughtUp = p.sentAt
	}
	if b.proposal == nil && !slices.Contains(b.meta.ISR, f.From) && f.Offset >= b.hw && (f.Offset >= b.epochStart || b.Bites("early-join")) {
		isr := append(slices.Clone(b.meta.ISR), f.From)
		slices.Sort(isr)
		p.caughtUp = time.Now()
		b.propose(isr, map[string]int64{f.From: f.Boot})
	}
	b.advance()
	deadline := time.Now().Add(fetchWait)
	defer time.AfterFunc(fetchWait, b.wake).Stop()
	for current() && f.Offset == len(b.log) && time.Now().Before(deadline) {
		b.changed.Wait()
	}
	if !current() || f.Offset > len(b.log) {
		return fetched{}, false
	}
	p.sentTo, p.sentAt = len(b.log), time.Now()
	return fetched{Entries: slices.Clone(b.log[f.Offset:min(len(b.log), f.Offset+2000)]), HW: b.hw}, true
}

// advance commits what every broker has that is in the ISR, or may be.
func (b *broker) advance() {
	if !b.leads() || len(b.meta.ISR) < minISR {
		return
	}
	members, hw := b.meta.ISR, len(b.log)
	if b.proposal != nil {
		members = slices.Concat(members, b.proposal.ISR)
		if len(b.proposal.ISR) < len(b.meta.ISR) && b.Bites("early-shrink") {
			members = b.proposal.ISR
		}
	}
	for _, name := range members {
		if name != b.Name {
			hw = min(hw, b.followers[name].offset)
		}
	}
	b.commit(hw)
}

func (b *broker) watchISR() {
	for ; b.Runs(); time.Sleep(2 * retryAfter) {
		b.Lock()
		if b.leads() && b.proposal == nil {
			isr := keep(b.meta.ISR, func(name string) bool {
				return name == b.Name || time.Since(b.followers[name].caughtUp) < maxLag
			})
			if len(isr) < len(b.meta.ISR) {
				b.propose(isr, nil)
			}
		}
		b.Unlock()
	}
}

// propose asks the controller for another ISR, until newer metadata settles the matter.
func (b *broker) propose(isr []string, boots map[string]int64) {
	a := &alterISR{b.Name, b.meta.Version, isr, boots}
	b.proposal = a
	b.Log.Printf("proposing ISR %v", isr)
	go func() {
		for open := true; open && b.Runs(); time.Sleep(retryAfter) {
			m, err := host.Call[metadata](b.Host, Controller, "alter-isr", a, rpcTimeout)
			b.Lock()
			if err == nil && m.Version > b.meta.Version && m.Brokers[b.Name] == b.id {
				b.adopt(m)
			}
			open = b.proposal == a
			b.Unlock()
		}
	}()
}

// flush appends the queued requests with one sync.
func (b *broker) flush() {
	for b.Runs() {
		b.Lock()
		for len(b.queue) == 0 && b.Runs() {
			b.changed.Wait()
		}
		var entries []entry
		for i, r := range b.queue {
			entries = append(entries, r.entry)
			b.waiting[len(b.log)+i] = r.done
		}
		b.queue = nil
		b.write(len(b.log), entries...)
		b.Unlock()
	}
}

func (b *broker) Get(key string) <-chan host.Answer { return b.submit(entry{Op: "get", Key: key}) }

func (b *broker) Put(key, value string, expected *string) <-chan host.Answer {
	e := entry{Op: "put", Key: key, Value: value}
	if expected != nil {
		e.Op = "cas"
		e.Old = *expected
	}
	return b.submit(e)
}

// submit reads from memory while the controller cannot have elected another leader. All else goes through the log.
func (b *broker) submit(e entry) chan host.Answer {
	b.Lock()
	defer b.Unlock()
	done := make(chan host.Answer, 1)
	switch {
	case !b.leads():
		done <- refused
	case e.Op == "get" && time.Now().Before(b.leaseUntil) && (b.hw > b.epochStart || b.Bites("early-read")):
		done <- b.apply(e)
	case len(b.meta.ISR) < minISR:
		done <- refused
	default:
		e.Epoch = b.meta.Epoch
		b.queue = append(b.queue, request{e, done})
		b.changed.Broadcast()
	}
	return done
}
