package raft

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/epochlog"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// StateMachine applies the committed records of the log. Its methods are called in log
// order and never concurrently. They may call methods of the Replica.
type StateMachine interface {
	// Commit applies a committed batch. It gets control batches too, so that it can count
	// offsets.
	Commit(b *epochlog.Batch)
	// Load replaces the state with a snapshot of everything before id.End.
	Load(id SnapshotID, data []byte) error
	// Snapshot returns the current state, as expected by Load.
	Snapshot() []byte
	// Lead is called when this replica leads the epoch and has applied everything up to the
	// first record of the epoch, including that.
	Lead(epoch int32)
	// Yield is called when the replica no longer leads.
	Yield()
}

// Role is what a replica does in its current epoch.
type Role uint8

// The roles. An observer is only ever Unattached or Follower.
const (
	Unattached  Role = iota // knows no leader, and may have voted
	Prospective             // asks whether the others would vote for it (KIP-996)
	Candidate               // asks for votes
	Leader
	Follower
	Resigned // led this epoch, but no longer does
)

// String returns the role's name as Kafka logs it.
func (r Role) String() string {
	names := [...]string{"Unattached", "Prospective", "Candidate", "Leader", "Follower", "Resigned"}
	return names[r]
}

// logName is the log's name on disk, which is that of Kafka's metadata partition.
const logName = "__cluster_metadata-0"

// Replica is a voter or an observer of a quorum.
type Replica struct {
	env    node.Env
	disk   node.Disk
	cfg    Config
	self   node.ID
	others []node.ID // the voters except this one
	voter  bool
	sm     StateMachine

	log           *epochlog.Log
	quorum        quorumState
	quorumWritten int // how often the quorum state was written
	quorumSynced  int // how many of these writes are durable

	role     Role
	term     int   // counts changes of the role, so that callbacks of an earlier role can be ignored
	timeout  alarm // see onTimeout
	election *election
	lead     *leadership
	follow   following
	lost     int // elections lost in a row

	// hw is the high watermark that this replica knows: all records before it are
	// committed. applied is the offset before which the state machine has applied
	// everything.
	hw           int64
	applied      int64
	appliedEpoch int32
	applying     bool
	snapshot     snapshot

	err error
}

// New returns a replica with the state on its disk. Err reports a damaged disk.
func New(env node.Env, cfg Config, sm StateMachine) *Replica {
	r := &Replica{env: env, disk: env.Disk(), cfg: cfg.withDefaults(), self: env.Self(), sm: sm}
	for _, v := range r.cfg.Voters {
		if v == r.self {
			r.voter = true
		} else {
			r.others = append(r.others, v)
		}
	}
	r.timeout = alarm{env: env, ring: r.onTimeout}
	if r.quorum, r.err = readQuorumState(r.disk); r.err != nil {
		return r
	}
	if r.log, r.err = epochlog.Open(r.disk, logName); r.err != nil {
		return r
	}
	r.err = r.openSnapshot()
	return r
}

// Start makes the replica join the quorum. If it led its epoch before a restart, it does
// not lead that epoch again.
func (r *Replica) Start() {
	switch q := r.quorum; {
	case r.err != nil:
	case r.voter && q.Leader == r.self:
		r.becomeResigned()
	case q.Leader != "" && q.Leader != r.self:
		r.becomeFollower(q.Epoch, q.Leader)
	default:
		r.becomeUnattached(q.Epoch)
	}
}

// Err returns the error that stopped the replica, or nil if it runs. A replica stops if its
// disk is damaged, and if Raft's safety is violated: there are two leaders in one epoch, or
// it is told to remove a committed record.
func (r *Replica) Err() error { return r.err }

// fail stops the replica for good.
func (r *Replica) fail(err error) {
	if r.err != nil {
		return
	}
	r.enter(Unattached)
	r.err = fmt.Errorf("%s in epoch %d: %w", r.self, r.quorum.Epoch, err)
	r.env.Trace(node.Trace{What: "halted", Epoch: r.quorum.Epoch, Why: err.Error()})
}

// Role returns the replica's role in its current epoch.
func (r *Replica) Role() Role { return r.role }

// Standing returns the current epoch and its leader, if the replica knows one. A replica
// that has resigned does not name itself.
func (r *Replica) Standing() Standing {
	s := Standing{Epoch: r.quorum.Epoch, Leader: r.quorum.Leader}
	if s.Leader == r.self && r.role != Leader {
		s.Leader = ""
	}
	return s
}

// HighWatermark returns the offset before which all records are committed, as far as the
// replica knows.
func (r *Replica) HighWatermark() int64 { return r.hw }

// End returns the log end offset.
func (r *Replica) End() int64 { return r.log.End() }

// CaughtUp reports whether the replica follows a leader and has applied everything up to
// the leader's high watermark. It is false until the follower knows that.
func (r *Replica) CaughtUp() bool {
	return r.role == Follower && r.follow.leaderHW >= 0 && r.applied >= r.follow.leaderHW
}

// majority returns how many voters are a majority.
func (r *Replica) majority() int { return len(r.cfg.Voters)/2 + 1 }

// enter ends the current role and begins another. The caller starts the timers and requests
// of the new one.
func (r *Replica) enter(role Role) {
	r.term++
	r.timeout.stop()
	r.election = nil
	r.follow = following{leaderHW: -1}
	was := r.lead
	r.lead = nil
	r.role = role
	if was != nil {
		r.endLeadership(was)
	}
}

// inTerm wraps a callback so that it is ignored once the role has changed.
func (r *Replica) inTerm(f func()) func() {
	term := r.term
	return func() {
		if r.term == term && r.err == nil {
			f()
		}
	}
}

// answer is a response to a quorum request. All of them contain the sender's standing.
type answer interface{ standing() Standing }

func (s Standing) standing() Standing { return s }

// errStale reports an answer from an older epoch.
var errStale = errors.New("answer from an older epoch")

// call sends a request, and calls done if the role is still the same when the answer
// arrives. Before that, it observes the epoch and the leader in the answer.
func call[A answer](r *Replica, to node.ID, request node.Message, done func(A, error)) {
	term := r.term
	r.env.Call(to, request, r.cfg.RequestTimeout, func(m node.Message, err error) {
		if r.err != nil {
			return
		}
		a, ok := m.(A)
		switch {
		case err != nil:
		case !ok:
			err = fmt.Errorf("%s answered %T with %T", to, request, m)
		case !r.observe(a.standing()):
			err = errStale
		}
		if r.term == term && r.err == nil {
			done(a, err)
		}
	})
}

// observe handles the epoch and the leader that another replica knows. If the epoch is
// newer, this replica enters it. If it is older, observe returns false, and the answer must
// be ignored.
func (r *Replica) observe(s Standing) bool {
	mine := r.quorum
	switch {
	case s.Epoch < mine.Epoch:
		return false
	case s.Leader == r.self && s.Epoch == mine.Epoch:
		// Others may not know yet that this replica has resigned.
	case s.Epoch > mine.Epoch && (s.Leader == "" || s.Leader == r.self):
		r.becomeUnattached(s.Epoch)
	case s.Epoch > mine.Epoch:
		r.becomeFollower(s.Epoch, s.Leader)
	case s.Leader == "":
	case mine.Leader != "" && mine.Leader != s.Leader:
		r.fail(fmt.Errorf("two leaders in one epoch: %s and %s", mine.Leader, s.Leader))
		return false
	case mine.Leader == "" || !r.voter && r.role != Follower:
		// A prospective that lost contact with this leader continues: the others may not
		// have noticed yet that the leader is gone.
		r.becomeFollower(s.Epoch, s.Leader)
	}
	return true
}

// Receive handles messages of the quorum. It returns false for all others.
func (r *Replica) Receive(from node.ID, m node.Message, reply func(node.Message)) bool {
	if reply == nil {
		reply = func(node.Message) {}
	}
	var handle func()
	switch m := m.(type) {
	case *VoteRequest:
		handle = func() { r.onVote(m, reply) }
	case *BeginQuorumEpochRequest:
		handle = func() { r.onBeginQuorumEpoch(m, reply) }
	case *EndQuorumEpochRequest:
		handle = func() { r.onEndQuorumEpoch(m, reply) }
	case *FetchRequest:
		handle = func() { r.onFetch(m, reply) }
	case *FetchSnapshotRequest:
		handle = func() { r.onFetchSnapshot(m, reply) }
	case *DescribeQuorumRequest:
		handle = func() { r.onDescribeQuorum(reply) }
	default:
		return false
	}
	if r.err == nil {
		handle()
	}
	return true
}

// leaderOnly checks a request that only the leader of the given epoch can answer.
func (r *Replica) leaderOnly(epoch int32) protocol.Code {
	switch {
	case epoch < r.quorum.Epoch:
		return protocol.FencedLeaderEpoch
	case epoch > r.quorum.Epoch:
		return protocol.UnknownLeaderEpoch
	case r.role != Leader:
		return protocol.NotLeaderOrFollower
	}
	return protocol.None
}

// onTimeout is called when the timeout of the current role has passed.
func (r *Replica) onTimeout() {
	if r.err != nil {
		return
	}
	switch r.role {
	case Unattached, Follower, Resigned:
		if r.voter {
			r.stand()
		} else {
			r.becomeUnattached(r.quorum.Epoch)
		}
	case Prospective, Candidate:
		r.loseElection()
	case Leader:
		r.becomeResigned()
	}
}

// electionTimeout returns a random time to wait for a leader.
func (r *Replica) electionTimeout() time.Duration {
	t := r.cfg.ElectionTimeout
	return t + time.Duration(r.env.Rand().Int64N(int64(t)))
}

// setHighWatermark advances the high watermark and applies the records that are now
// committed.
func (r *Replica) setHighWatermark(hw int64) {
	if hw <= r.hw {
		return
	}
	r.hw = hw
	r.apply()
}

// apply passes new committed records to the state machine. Only committed records are
// applied, so a truncation never removes an applied one.
func (r *Replica) apply() {
	if r.applying {
		return // called by the state machine, from the loop below
	}
	r.applying = true
	for r.applied < r.hw && r.err == nil {
		b := r.log.At(r.applied)
		if b == nil {
			r.fail(fmt.Errorf("log has no batch at offset %d, below the high watermark %d", r.applied, r.hw))
			break
		}
		r.applied, r.appliedEpoch = b.End(), b.Epoch
		r.sm.Commit(b)
		r.maybeLead()
		r.maybeSnapshot()
	}
	r.applying = false
}

// index returns a voter's index in the list of voters, or -1 for an observer.
func (r *Replica) index(id node.ID) int { return slices.Index(r.cfg.Voters, id) }
