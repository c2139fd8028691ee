package paxos

import (
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

const (
	tickInterval   = 50 * time.Millisecond
	electionJitter = 100 * time.Millisecond
	resignAfter    = 2 * time.Second // without a grant
	maxOpenSlots   = 256             // proposed, but not applied
	snapshotEvery  = 64              // slots
)

// Store is a running node: an acceptor, a learner, and at times the proposer.
type Store struct {
	// mu lets the invariant read the state, which only run changes.
	mu sync.Mutex

	node          *inprocess.Node
	bug           planted.Bug
	events        chan func()
	outbox        []packet
	leadingBallot atomic.Uint64 // or 0

	// The acceptor.
	promised  int
	votes     map[int]vote
	compacted int // votes up to this slot may have been dropped
	grantedAt time.Time

	// The learner.
	chosen  map[int]command
	applied int
	data    map[string]string
	digest  uint32 // of data

	// The proposer. While it campaigns or leads, its ballot is promised.
	campaigning bool
	lead        *leadership
	campaignAt  time.Time

	// Clients.
	leader  string // the peer that leads in the promised ballot, if known
	lastID  uint64
	waiting map[string]chan<- answer // by the command's ID

	// The disk.
	wal       afero.File
	unwritten []byte
	snapshots chan message // to be saved in the background
	saving    bool
}

type packet struct {
	to   string
	text []byte
}

type answer struct {
	value string
	err   error
}

func open(node *inprocess.Node, bug planted.Bug) *Store {
	s := &Store{
		node: node, bug: bug, events: make(chan func(), maxQueued), snapshots: make(chan message, 1),
		votes: map[int]vote{}, chosen: map[int]command{}, data: map[string]string{}, waiting: map[string]chan<- answer{},
	}
	s.load()
	s.lastID = s.initialID()
	s.grantedAt = s.initialGrant()
	s.postponeCampaign()
	node.Log.Printf("started with ballot %d, slot %d and %d votes", s.promised, s.applied, len(s.votes))
	return s
}

// serve answers a read at once, and a write when this node applies it.
func (s *Store) serve(op inprocess.Op, answers chan<- answer) {
	switch {
	case op.F == "read" && s.holdsLease() && s.applied >= s.lead.recovered:
		answers <- answer{value: s.data[op.Key]}
	case op.F != "read" && s.canPropose():
		s.propose(s.newCommand(op, answers))
	case op.F != "read" && s.leader != "":
		s.send(s.leader, forward, string(s.newCommand(op, answers)))
	default:
		answers <- answer{err: inprocess.ErrRefused}
	}
}

func (s *Store) newCommand(op inprocess.Op, answers chan<- answer) command {
	s.lastID++
	id := s.node.Name + "-" + strconv.FormatUint(s.lastID, 36)
	s.waiting[id] = answers
	text := id + " " + op.F + " " + op.Key + " " + op.Value
	if op.F == "cas" {
		text += " " + op.Expected
	}
	return command(text)
}

func (s *Store) receive(from string, m message) {
	switch m.kind {
	case prepare:
		s.onPrepare(from, m)
	case promise:
		s.onPromise(m)
	case accept:
		s.onAccept(from, m)
	case accepted:
		s.onAccepted(m)
	case reject:
		s.raisePromise(m.ballot)
	case beat:
		s.onBeat(from, m)
	case grant:
		s.onGrant(m)
	case forward:
		s.onForward(m)
	case fetch:
		s.sendCatchUp(from, m.applied)
	case learn, snapshot:
		s.onCatchUp(m)
	}
}

func (s *Store) tick() {
	switch {
	case s.lead != nil && time.Since(s.lead.heardAt) > resignAfter:
		s.resign()
	case s.lead != nil:
		s.sendBeat()
		s.repeatProposals()
	case time.Now().After(s.campaignAt) && !s.boundByGrant():
		s.campaign()
	case s.campaigning:
		s.broadcast(prepare)
	}
}

func (s *Store) postponeCampaign() {
	s.campaignAt = time.Now().Add(grantTime + rand.N(electionJitter))
}

func (s *Store) send(to string, k kind, items ...string) {
	s.outbox = append(s.outbox, packet{to, message{k, s.promised, s.applied, items}.text()})
}

func (s *Store) broadcast(k kind, items ...string) {
	for _, peer := range s.node.Peers {
		s.send(peer, k, items...)
	}
}

// flush makes all promises and votes durable, and returns the packets that waited for that.
func (s *Store) flush() []packet {
	if s.lead != nil && len(s.lead.unsent) > 0 {
		s.broadcast(accept, s.lead.unsent...)
		s.lead.unsent = nil
	}
	s.syncWAL()
	if !s.saving && s.applied >= s.compacted+snapshotEvery {
		s.saving = true
		s.snapshots <- message{kind: snapshot, applied: s.applied, items: s.pairs()}
	}
	packets := s.outbox
	s.outbox = nil
	return packets
}
