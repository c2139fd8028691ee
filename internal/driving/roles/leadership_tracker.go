package roles

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// leadershipTracker turns the answers about one leadership into events. Times are on the history's clock. An answer
// shows how things were at some moment after its question was sent, which is the time called asked.
type leadershipTracker struct {
	key  histories.Value
	note func(histories.Event)

	// named is set while the system can be asked to name its leader, and numbered once a node has told an epoch.
	named, numbered bool

	leader    *memberState
	term      int               // how many have begun
	epoch     histories.Version // of this term
	shared    bool              // the term before had that epoch too
	highest   histories.Version // of all terms
	confirmed int64             // when the last question was sent that named the leader
	members   []*memberState
}

// memberState is what one node has said about one leadership.
type memberState struct {
	name string
	// holds is set if the history says that it has the role, and heard if it has said so itself since its election.
	holds, heard bool
	silent       bool // it did not answer the last question
	// unelected is set if it has claimed the role since it last followed, and no term of its own has begun.
	unelected bool
	// answered, claimed and followed are when the last question was sent that it answered at all, with
	// yes, and with no.
	answered, claimed, followed int64
	followedIn                  int // the term of that no
	// announced is set if the history has a claim since it was replaced, and unrecorded if it lacks the last one.
	announced, unrecorded bool
	// pending is its first claim, while the system may yet name it as the winner of an election.
	pending *claimTimes
}

type claimTimes struct{ asked, answered int64 }

// maxNamingLag is for how long a system may go on naming the old leader after the new one has claimed the role.
const maxNamingLag = int64(500 * time.Millisecond)

func (o *leadershipTracker) memberNamed(name string) *memberState {
	for _, m := range o.members {
		if m.name == name {
			return m
		}
	}
	m := &memberState{name: name}
	o.members = append(o.members, m)
	return m
}

func (o *leadershipTracker) recordEvent(e histories.Event) {
	e.Key = o.key
	o.note(e)
}

// isNewest reports whether an epoch is known, and higher than all before.
func (o *leadershipTracker) isNewest(epoch histories.Version) bool {
	n, known := epoch.Get()
	highest, compared := o.highest.Get()
	return known && (!compared || n > highest)
}

func isKnown(epoch histories.Version) bool {
	_, known := epoch.Get()
	return known
}

func (o *leadershipTracker) setEpoch(epoch histories.Version) {
	o.shared = epoch == o.epoch
	o.epoch = epoch
	if isKnown(epoch) {
		o.highest = epoch
	}
}

// learnEpoch gives a term that began without an epoch of its own the one that its leader turns out to have.
// A new leader of etcd tells the old one until it has applied an entry.
func (o *leadershipTracker) learnEpoch(m *memberState, epoch histories.Version) {
	unsure := !isKnown(o.epoch) || (o.shared && !m.silent)
	if m == o.leader && m.holds && unsure && o.isNewest(epoch) {
		o.setEpoch(epoch)
	}
}

func (o *leadershipTracker) recordElection(m *memberState, epoch histories.Version, earliest int64) {
	if m.unelected { // its first claim may have been about this term
		earliest = m.followed
	}
	m.unelected = false
	m.pending = nil
	if m.claimed <= earliest { // a later claim may belong to the new term
		o.recordLastClaim(m)
	}
	o.leader = m
	o.term++
	o.setEpoch(epoch)
	m.holds = true
	m.heard = false
	m.silent = false
	m.announced = false
	m.unrecorded = false
	m.claimed = max(m.claimed, earliest)
	o.recordEvent(histories.Leads(m.name, epoch, earliest))
}

// takeLeader takes the leader that the system has named. If it is new, it took over after earliest.
func (o *leadershipTracker) takeLeader(l systems.Leader, asked, earliest int64) {
	m := o.memberNamed(l.Node)
	o.learnEpoch(m, l.Epoch)
	// A name alone may be older than what the nodes have said with epochs.
	if o.isNewest(l.Epoch) || (m != o.leader && !isKnown(l.Epoch) && !o.numbered) {
		claimedFirst := m.pending != nil || m.unelected
		justFollowed := m.followedIn == o.term && !m.holds && (!m.silent || earliest == o.confirmed)
		if claimedFirst || justFollowed { // the node knows better than the nodes that name it
			earliest = 0
		}
		o.recordElection(m, l.Epoch, max(earliest, m.followed))
		m.heard = claimedFirst
	}
	if m != o.leader {
		return
	}
	o.confirmed = asked
	for _, other := range o.members {
		if other.pending != nil && asked-other.pending.answered > maxNamingLag {
			o.recordPending(other)
		}
	}
}

// takeRole takes what a node has said about itself.
func (o *leadershipTracker) takeRole(node string, role systems.OwnRole, asked, now int64) {
	m := o.memberNamed(node)
	switch {
	case !role.Known:
		o.recordLastClaim(m)
		m.silent = true
		return
	case role.Leads:
		o.takeClaim(m, role, claimTimes{asked, now})
	default:
		o.takeDenial(m, asked)
	}
	m.silent = false
	m.answered = asked
}

func (o *leadershipTracker) takeClaim(m *memberState, role systems.OwnRole, c claimTimes) {
	epoch := role.Epoch
	o.numbered = o.numbered || isKnown(epoch)
	o.learnEpoch(m, epoch)
	replaced := m != o.leader
	switch {
	case o.showsElection(m, epoch) && (!role.Unelected || o.leader == nil):
		o.recordElection(m, epoch, m.answered)
	case m.pending != nil:
		m.unrecorded = true
	case !m.holds && o.named && !isKnown(epoch):
		m.pending = &c
	case !m.holds || m.silent || (replaced && !m.announced): // a node that was silent may have restarted
		o.recordClaim(m, c.asked)
	default:
		m.unrecorded = replaced
	}
	m.heard = true
	m.claimed = c.asked
}

// showsElection reports whether a node's claim begins a term.
//
// Two terms can have one epoch. A standby of PostgreSQL that never heard of timeline 2 also takes
// that number when it is promoted. So a follower that begins to lead in the present epoch counts too.
func (o *leadershipTracker) showsElection(m *memberState, epoch histories.Version) bool {
	switch {
	case !isKnown(epoch):
		return !o.named && !m.holds
	case o.isNewest(epoch):
		return isKnown(o.epoch) || !m.holds // or else it may be the epoch of its old term
	}
	return epoch == o.epoch && m != o.leader && m.followedIn == o.term
}

func (o *leadershipTracker) takeDenial(m *memberState, asked int64) {
	o.recordPending(m)
	m.followed = asked
	m.followedIn = o.term
	uninformed := m == o.leader && !m.heard // others may learn of an election before its winner
	if m.holds && !uninformed {
		m.holds = false
		m.unelected = false
		m.unrecorded = false
		o.recordEvent(histories.Resigns(m.name, m.claimed))
	}
}

func (o *leadershipTracker) recordClaim(m *memberState, asked int64) {
	m.unelected = m.unelected || !m.holds
	m.holds = true
	m.announced = m != o.leader
	m.unrecorded = m.announced && asked < m.claimed
	o.recordEvent(histories.Claims(m.name, asked))
}

func (o *leadershipTracker) recordPending(m *memberState) {
	if m.pending != nil {
		o.recordClaim(m, m.pending.asked)
		m.pending = nil
	}
}

func (o *leadershipTracker) recordLastClaim(m *memberState) {
	o.recordPending(m)
	if m.unrecorded {
		o.recordClaim(m, m.claimed)
	}
}

// isReplacedButActive reports whether a node has been replaced, still answers, and has not resigned.
func (o *leadershipTracker) isReplacedButActive(node string) bool {
	m := o.memberNamed(node)
	return m.holds && m != o.leader && !m.silent
}

// awaitsName reports whether a node may have won an election that the system has not told of.
func (o *leadershipTracker) awaitsName() bool {
	return slices.ContainsFunc(o.members, func(m *memberState) bool { return m.pending != nil })
}
