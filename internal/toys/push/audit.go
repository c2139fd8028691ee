package push

import (
	"fmt"
	"maps"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Fault is an error that a guard should prevent. It is found inside the system, even if
// clients never notice it.
type Fault struct {
	Kind FaultKind
	At   time.Duration
	Node node.ID
	Key  string // the partition, if any
	What string
}

// FaultKind names a Fault.
type FaultKind string

// The kinds of faults, and the guard that prevents each.
const (
	// SupersededPush: a broker applied the push of a controller after that of a newer one
	// (controller-epoch-gate).
	SupersededPush FaultKind = "superseded-push"
	// ZombieWrite: a controller wrote a state after its successor's election
	// (controller-epoch-check).
	ZombieWrite FaultKind = "zombie-write"
	// LostUpdate: a node overwrote a state that it had not read. The leader epoch went
	// back, or the leader changed without a new leader epoch (conditional-writes).
	LostUpdate FaultKind = "lost-update"
	// RoleRegress: a broker returned to a role with an older leader epoch
	// (leader-epoch-check).
	RoleRegress FaultKind = "role-regress"
	// EpochMismatch: a leader served a request with a leader epoch other than its own
	// (fetch-leader-epoch).
	EpochMismatch FaultKind = "epoch-mismatch"
	// CacheRegress: a broker's metadata cache returned to an older leader epoch. No guard
	// prevents it: it happens whenever a push overtakes another.
	CacheRegress FaultKind = "cache-regress"
)

// Audit finds faults in the traces of the nodes of a world.
type Audit struct {
	now    func() time.Duration
	faults []Fault
	heard  map[node.ID]int32 // newest controller epoch that each broker has seen since it booted
	caches map[replicaKey]int32
	roles  map[replicaKey]int32
}

type replicaKey struct {
	node node.ID
	key  string
}

// NewAudit returns an audit. Pass its Note to the world's OnTrace.
func NewAudit(now func() time.Duration) *Audit {
	return &Audit{
		now: now, heard: map[node.ID]int32{}, caches: map[replicaKey]int32{}, roles: map[replicaKey]int32{},
	}
}

// Note examines one trace.
func (a *Audit) Note(id node.ID, t node.Trace) {
	k := replicaKey{id, t.Key}
	switch t.What {
	case TraceStarted:
		a.forget(id)
	case TraceEpochMismatch:
		a.add(EpochMismatch, id, t.Key, fmt.Sprintf("leader of epoch %d served a request of epoch %d", t.Epoch, t.Version))
	case TracePushApplied:
		if epoch := PushEpoch(t.ID); epoch < a.heard[id] {
			a.add(SupersededPush, id, t.Key, fmt.Sprintf("applied a push of controller epoch %d after one of %d", epoch, a.heard[id]))
		} else {
			a.heard[id] = epoch
		}
		switch t.Why {
		case kindUpdateMetadata:
			if t.Leader == protocol.Deleted {
				delete(a.caches, k)
				return
			}
			a.regress(a.caches, k, t.Epoch, CacheRegress, "cache")
		case kindLeaderAndISR:
			a.regress(a.roles, k, t.Epoch, RoleRegress, "role")
		case kindStopReplica:
			delete(a.roles, k)
		}
	}
}

// forget is called when a broker boots, since it then knows nothing.
func (a *Audit) forget(id node.ID) {
	delete(a.heard, id)
	isOfBroker := func(k replicaKey, _ int32) bool { return k.node == id }
	maps.DeleteFunc(a.caches, isOfBroker)
	maps.DeleteFunc(a.roles, isOfBroker)
}

func (a *Audit) regress(last map[replicaKey]int32, k replicaKey, epoch int32, kind FaultKind, what string) {
	if before, ok := last[k]; ok && epoch < before {
		a.add(kind, k.node, k.key, fmt.Sprintf("%s went from leader epoch %d back to %d", what, before, epoch))
	}
	last[k] = epoch
}

func (a *Audit) add(kind FaultKind, id node.ID, key, what string) {
	a.faults = append(a.faults, Fault{Kind: kind, At: a.now(), Node: id, Key: key, What: what})
}

// Faults returns the faults in the store's log, and those found in traces so far.
func (a *Audit) Faults(log []Write) ([]Fault, error) {
	stored, err := auditStore(log)
	return append(stored, a.faults...), err
}

func auditStore(log []Write) ([]Fault, error) {
	var faults []Fault
	var epoch int32
	last := map[protocol.Partition]State{}
	for i := range log {
		w := &log[i]
		if w.Path == controllerEpochPath {
			now, err := decodeEpoch(w.Data)
			if err != nil {
				return faults, err
			}
			epoch = now
			continue
		}
		p, ok := parseStatePath(w.Path)
		if w.Kind == node.Delete {
			delete(last, p)
			continue
		}
		if !ok {
			continue
		}
		s, err := DecodeState(w.Path, w.Data)
		if err != nil {
			return faults, err
		}
		before, known := last[p]
		last[p] = s
		found := func(kind FaultKind, what string) {
			faults = append(faults, Fault{Kind: kind, At: w.At, Node: w.By, Key: p.String(), What: what})
		}
		if w.By.Number() > protocol.ControllerBase && s.ControllerEpoch < epoch {
			found(ZombieWrite, fmt.Sprintf("a controller of epoch %d wrote in epoch %d", s.ControllerEpoch, epoch))
		}
		if known && (s.LeaderEpoch < before.LeaderEpoch || s.LeaderEpoch == before.LeaderEpoch && s.Leader != before.Leader) {
			found(LostUpdate, fmt.Sprintf("leader %d in epoch %d written over leader %d in epoch %d",
				s.Leader, s.LeaderEpoch, before.Leader, before.LeaderEpoch))
		}
	}
	return faults, nil
}

// PushEpoch returns the controller epoch that is part of a push's ID.
func PushEpoch(id uint64) int32 { return int32(id >> 40) }
