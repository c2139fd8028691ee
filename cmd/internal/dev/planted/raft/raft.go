package raft

import (
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

const (
	heartbeat     = 50 * time.Millisecond  // also the time after which a request is sent again
	minElection   = 150 * time.Millisecond // up to twice that
	stepDownAfter = 600 * time.Millisecond // a leader that hears no majority resigns
	maxBatch      = 16
	snapshotEvery = 100
)

type role int

const (
	follower role = iota
	candidate
	leader
)

type kind string

const (
	kindVote     kind = "vote"
	kindAppend   kind = "append"
	kindSnapshot kind = "snapshot"
)

// A request is what one node sends to another.
type request struct {
	Kind        kind
	From        string
	Term        int
	Index, Prev int       // index and term of the entry before Entries, or of a candidate's last
	Commit      int       `json:",omitempty"`
	Entries     []entry   `json:",omitempty"`
	Snapshot    *snapshot `json:",omitempty"`
}

type reply struct {
	Term  int
	OK    bool
	Index int // the last entry that matches, or where the leader should try next
}

// A peer is what this node knows of another.
type peer struct {
	name             string
	next, match      int
	underWay         int
	sentSeq, ackSeq  int // numbers of the last request sent, and of the newest that was answered
	sent, heard      time.Time
	answered, grants bool // to this node's candidacy
}

// A pendingWrite waits until an entry commits at its index. That is its own if the terms agree.
type pendingWrite struct {
	term int
	done chan host.Answer
}

// A pendingRead waits until a majority has confirmed that this node still leads.
type pendingRead struct {
	key     string
	started bool        // it has its value, and waits for a majority
	value   host.Answer // the state at the read index
	seq     int         // only answers to later requests count
	began   time.Time
	acks    map[string]bool
	done    chan host.Answer
}

// A node is one member of the cluster. Its lock guards all fields, and the fields of its peers.
type node struct {
	sync.Mutex
	*host.Host
	peers []*peer
	disk  disk

	term int
	vote string
	snap snapshot
	log  []entry // follows snap

	role       role
	deadline   time.Time
	commit     int // entries are applied as soon as they commit
	commitTerm int
	data       map[string]string
	seq        int // counts the requests that this process sent as a leader
	writes     map[int]pendingWrite
	reads      []*pendingRead

	forgotTerm int // for BUG BIT only
	forgotVote string
	onlyOnce   sync.Once
}

// newNode returns a follower with the state that its disk holds.
func newNode(h *host.Host) *node {
	n := &node{Host: h, disk: disk{Host: h}, writes: map[int]pendingWrite{}}
	for _, name := range h.Peers {
		n.peers = append(n.peers, &peer{name: name})
	}
	n.reach(starting, 0)
	s, r := n.disk.load(func() { n.reach(logRead, 0) })
	n.snap = s
	n.term = r.Term
	n.vote = r.Vote
	n.log = r.Entries
	if n.Bug == planted.VoteForgotten {
		n.forgotTerm = n.term
		n.forgotVote = n.vote
		n.vote = ""
	}
	n.restore()
	n.reach(started, n.last())
	n.resetTimer()
	return n
}

// restore resets the state machine to the snapshot.
func (n *node) restore() {
	n.commit = n.snap.Index
	n.commitTerm = n.snap.Term
	n.data = maps.Clone(n.snap.Data)
}

// last returns the index of the last entry.
func (n *node) last() int { return n.snap.Index + len(n.log) }

func (n *node) majority(votes int) bool { return 2*votes > len(n.peers)+1 }

// count returns for how many peers f is true, plus one for this node.
func (n *node) count(f func(*peer) bool) int {
	c := 1
	for _, p := range n.peers {
		if f(p) {
			c++
		}
	}
	return c
}

func (n *node) heardMajority(within time.Duration) bool {
	return n.majority(n.count(func(p *peer) bool { return time.Since(p.heard) < within }))
}

// termAt returns -1 for an entry that this node does not have.
func (n *node) termAt(i int) int {
	switch {
	case i == n.snap.Index:
		return n.snap.Term
	case i < n.snap.Index || i > n.last():
		return -1
	}
	return n.log[i-n.snap.Index-1].Term
}

// store cuts the log after an index, appends entries, and writes this with term and vote. It does not sync.
func (n *node) store(after int, entries ...entry) {
	n.reach(storing, after)
	n.log = append(n.log[:after-n.snap.Index], entries...)
	n.disk.append(record{n.term, n.vote, after, entries})
}

// setTerm makes a term and a vote durable.
func (n *node) setTerm(term int, vote string) {
	n.term, n.vote = term, vote
	n.store(n.last())
	n.disk.sync()
}

func (n *node) resetTimer() {
	n.deadline = time.Now().Add(minElection + rand.N(minElection))
}

// follow makes the node a follower, and refuses the reads that wait.
func (n *node) follow(term int) {
	if term > n.term {
		n.setTerm(term, "")
	}
	if n.role == leader {
		n.resign()
	}
	n.role = follower
	for _, r := range n.reads {
		r.done <- notLeader
	}
	n.reads = nil
}

// run starts elections, sends heartbeats and repeats requests, until the node has to stop.
func (n *node) run() {
	for ticks := 0; n.Runs(); ticks++ {
		time.Sleep(10 * time.Millisecond)
		n.Lock()
		if n.Bug == planted.AckBeforeFsync && ticks%10 == 0 {
			n.disk.sync()
		}
		if n.role == leader && !n.heardMajority(stepDownAfter) {
			n.follow(n.term)
		}
		if n.role != leader && time.Now().After(n.deadline) {
			n.campaign()
		}
		for _, p := range n.peers {
			if time.Since(p.sent) < heartbeat || p.underWay == maxUnderWay {
				continue
			}
			if n.role == leader {
				n.replicate(p)
			} else if n.role == candidate && !p.answered {
				n.askVote(p)
			}
		}
		n.Unlock()
	}
}

// Elections

func (n *node) campaign() {
	n.role = candidate
	n.setTerm(n.term+1, n.Name)
	n.resetTimer()
	for _, p := range n.peers {
		p.answered = false
		p.grants = false
		n.askVote(p)
	}
}

func (n *node) askVote(p *peer) {
	q := request{Kind: kindVote, From: n.Name, Term: n.term, Index: n.last(), Prev: n.termAt(n.last())}
	n.send(p, q, func(a reply) {
		if !n.awaits(q, a) {
			return
		}
		p.answered = true
		p.grants = p.grants || a.OK
		if n.majority(n.count(func(p *peer) bool { return p.grants })) {
			n.lead()
		}
	})
}

func (n *node) onVote(q request) reply {
	upToDate := n.upToDate(q)
	grant := upToDate
	if n.Bug == planted.VoteByLength {
		grant = q.Index >= n.last()
	}
	if !grant || (n.vote != "" && n.vote != q.From) {
		return reply{Term: n.term}
	}
	if !upToDate {
		n.Bit("votes for %s with entry %d of term %d; own is %d of term %d", q.From, q.Index, q.Prev, n.last(), n.termAt(n.last()))
	}
	if n.term == n.forgotTerm && n.forgotVote != "" && n.forgotVote != q.From {
		n.Bit("votes for %s after %s in term %d", q.From, n.forgotVote, n.term)
	}
	n.setTerm(n.term, q.From)
	n.resetTimer()
	return reply{Term: n.term, OK: true}
}

// lead begins a term with a no-op, whose commit also commits all earlier entries.
func (n *node) lead() {
	n.Log.Printf("leads in term %d with %d entries", n.term, n.last())
	n.role = leader
	for _, p := range n.peers {
		p.next = n.last() + 1
		p.match = 0
		p.ackSeq = p.sentSeq
		p.heard = time.Now()
	}
	n.reach(elected, n.last()+1)
	n.propose(entry{})
}

// Replication

// propose makes an entry durable in the leader's log, and sends it.
func (n *node) propose(e entry) {
	e.Term = n.term
	n.store(n.last(), e)
	n.disk.sync()
	n.kick()
}

// kick sends to each peer that lacks something and has no request under way.
func (n *node) kick() {
	for _, p := range n.peers {
		wanted := slices.ContainsFunc(n.reads, func(r *pendingRead) bool { return r.started && r.seq >= p.sentSeq })
		if p.ackSeq == p.sentSeq && (p.next <= n.last() || wanted) {
			n.replicate(p)
		}
	}
}

// replicate sends a peer its next entries, or the snapshot if the log no longer has them.
func (n *node) replicate(p *peer) {
	q := request{Kind: kindAppend, From: n.Name, Term: n.term, Commit: n.commit}
	p.next = min(p.next, n.last()+1)
	if p.next <= n.snap.Index {
		s := n.snap
		q.Kind = kindSnapshot
		q.Snapshot = &s
	} else {
		rest := n.log[p.next-n.snap.Index-1:]
		q.Index, q.Prev = p.next-1, n.termAt(p.next-1)
		q.Entries = slices.Clone(rest[:min(len(rest), maxBatch)])
	}
	n.seq++
	p.sentSeq = n.seq
	seq := n.seq
	sent := time.Now()
	n.send(p, q, func(a reply) {
		if n.role != leader || n.term != q.Term {
			return
		}
		p.heard = time.Now()
		p.ackSeq = max(p.ackSeq, seq)
		if a.OK {
			n.onAccepted(p, a)
			n.advanceCommit()
		} else if q.Index == p.next-1 {
			p.next = max(a.Index, 1)
		}
		n.confirmReads(p, seq, sent)
		n.startReads()
		n.kick()
	})
}

// advanceCommit commits the last entry that a majority has, if it is of this term.
func (n *node) advanceCommit() {
	for i := n.last(); i > n.commit; i-- {
		if !n.majority(n.count(func(p *peer) bool { return p.match >= i })) {
			continue
		}
		if n.mayCommit(i) {
			n.apply(i)
		}
		return
	}
}

// onAppend stores the leader's entries, or says where it should try next.
func (n *node) onAppend(q request) reply {
	match := q.Index + len(q.Entries)
	if q.Index > n.last() {
		return reply{Term: n.term, Index: n.last() + 1}
	}
	if t := n.termAt(q.Index); q.Index >= n.snap.Index && t != q.Prev {
		if q.Index <= n.commit {
			n.Harm("the leader contradicts committed entry %d", q.Index)
		}
		i := q.Index
		for i > n.commit+1 && n.termAt(i-1) == t {
			i--
		}
		return reply{Term: n.term, Index: i}
	}
	n.accept(q)
	n.reach(accepted, min(q.Commit, match))
	if n.Bug != planted.AckBeforeFsync {
		n.disk.sync()
	} else if n.disk.dirty {
		n.onlyOnce.Do(func() { n.Bit("acknowledges entries that are not synced, and will again") })
	}
	n.apply(n.followerCommit(q, match))
	return reply{Term: n.term, OK: true, Index: match}
}

func (n *node) onSnapshot(s snapshot) reply {
	if s.Index > n.commit {
		n.Log.Printf("installs snapshot %d", s.Index)
		n.install(s)
		for i, w := range n.writes {
			if i <= s.Index {
				w.done <- host.Unknown
				delete(n.writes, i)
			}
		}
	}
	return reply{Term: n.term, OK: true, Index: s.Index}
}

// compact saves a snapshot, and keeps the entries after it only if the log agrees with it.
func (n *node) compact(s snapshot) {
	var rest []entry
	if n.termAt(s.Index) == s.Term {
		rest = slices.Clone(n.log[s.Index-n.snap.Index:])
	}
	n.reach(compacting, s.Index)
	n.snap = s
	n.log = rest
	n.disk.checkpoint(s, record{n.term, n.vote, s.Index, rest})
	n.reach(compacted, s.Index)
}

// onRequest answers another node.
func (n *node) onRequest(q request) reply {
	n.Lock()
	defer n.Unlock()
	if q.Term < n.term {
		return reply{Term: n.term}
	}
	if q.Term > n.term {
		n.follow(q.Term)
	}
	if q.Kind == kindVote {
		return n.onVote(q)
	}
	if n.role == leader {
		n.Harm("%s also leads in term %d", q.From, q.Term)
	}
	n.follow(q.Term)
	defer n.resetTimer()
	if q.Snapshot != nil {
		return n.onSnapshot(*q.Snapshot)
	}
	return n.onAppend(q)
}

// The state machine

// apply commits entries, answers the writes that wait for them, and takes a snapshot if one is due.
func (n *node) apply(upTo int) {
	for n.commit < upTo {
		n.commit++
		e := n.log[n.commit-n.snap.Index-1]
		n.commitTerm = e.Term
		res := host.Done
		if old, exists := n.data[e.Key]; e.Op == opCAS && (!exists || old != e.Expected) {
			res = host.Mismatch
		} else if e.Op != "" {
			n.data[e.Key] = e.Value
		}
		if w, waits := n.writes[n.commit]; waits {
			if w.term != e.Term {
				res = notLeader
			}
			w.done <- res
			delete(n.writes, n.commit)
		}
	}
	if n.commit-n.snap.Index >= snapshotEvery && n.commit <= n.last() {
		n.Log.Printf("takes snapshot %d", n.commit)
		n.compact(snapshot{n.commit, n.commitTerm, maps.Clone(n.data)})
	}
}

func (n *node) lookUp(key string) host.Answer {
	if v, exists := n.data[key]; exists {
		return host.Answer{Status: http.StatusOK, Body: v}
	}
	return host.Absent
}

// Clients

var notLeader = host.Answer{Status: http.StatusServiceUnavailable, Body: "not the leader"}

// write proposes an entry. The channel gets at most one result.
func (n *node) write(e entry) chan host.Answer {
	done := make(chan host.Answer, 1)
	n.Lock()
	defer n.Unlock()
	if n.role != leader {
		done <- notLeader
		return done
	}
	if old, waits := n.writes[n.last()+1]; waits {
		old.done <- host.Unknown
	}
	n.writes[n.last()+1] = pendingWrite{n.term, done}
	n.propose(e)
	return done
}

// read asks for the value of a key. The channel gets at most one result.
func (n *node) read(key string) chan host.Answer {
	done := make(chan host.Answer, 1)
	n.Lock()
	defer n.Unlock()
	switch {
	case n.role != leader:
		done <- notLeader
	case n.Bug == planted.LeaseRead && n.commitTerm == n.term:
		if !n.heardMajority(minElection) {
			n.Bit("reads although another node may lead")
		}
		done <- n.lookUp(key)
	default:
		n.reads = append(n.reads, &pendingRead{key: key, acks: map[string]bool{}, done: done})
		n.startReads()
		n.kick()
	}
	return done
}

// startReads gives waiting reads the state at the commit index, once an entry of this term has committed.
func (n *node) startReads() {
	if n.commitTerm != n.term && n.Bug != planted.EarlyRead {
		return
	}
	for _, r := range n.reads {
		if !r.started {
			if n.commitTerm != n.term {
				n.Bit("reads at %d of %d entries before the no-op commits", n.commit, n.last())
			}
			r.started, r.value, r.seq, r.began = true, n.lookUp(r.key), n.seq, time.Now()
		}
	}
}

// confirmReads answers the reads for which a majority has acknowledged a request sent after they started.
func (n *node) confirmReads(p *peer, seq int, sent time.Time) {
	n.reads = slices.DeleteFunc(n.reads, func(r *pendingRead) bool {
		if !r.started || (seq <= r.seq && n.Bug != planted.StaleRound) {
			return false
		}
		r.acks[p.name] = true
		if !n.majority(len(r.acks) + 1) {
			return false
		}
		if age := r.began.Sub(sent); age > minElection {
			n.Bit("confirms a read with a request sent %v before it", age.Round(time.Millisecond))
		}
		r.done <- r.value
		return true
	})
}
