package processes

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/tcp"
)

// commitWithin is how long servers without faults need at most to commit a proposed write,
// on a busy machine: each of them writes it to disk once.
const commitWithin = 250 * time.Millisecond

// stateOf is one state that a partition had.
type stateOf struct {
	key     string
	version int64
}

// knowledge is what the trace contains about one state of a partition.
type knowledge struct {
	leader, epoch int32
	at            time.Duration // when the first node knew the state
	who           node.ID       // a node that knew it
	by            node.ID       // the node that wrote it, if it got an answer
}

// datePush returns every state of every partition that the store has committed, in order.
// logged is from the transaction logs of the stopped servers.
//
// The time of a change is when the first node knew it, according to the trace. If no node
// did soon, for example because the controller that wrote it had crashed, it is the latest
// time at which the change can have been committed. This follows from the time of its
// proposal in the servers' logs.
//
// clock converts a time of the servers' clock into one of clock.Now.
func datePush(logged []zookeeper.Write, trace []tcp.Entry, clock func(time.Time) time.Duration) ([]push.Change, error) {
	known := map[stateOf]knowledge{}
	for i := range trace {
		if err := learn(known, &trace[i]); err != nil {
			return nil, err
		}
	}
	writes := make([]push.Write, 0, len(logged))
	uncertain := map[int64]bool{}
	for _, w := range logged {
		kind := node.Set
		if w.Deleted {
			kind = node.Delete
		}
		if w.Uncertain {
			uncertain[w.Zxid] = true
		}
		writes = append(writes, push.Write{
			Zxid: w.Zxid, At: clock(w.Time), Kind: kind, Path: w.Path, Data: w.Data, Version: w.Version,
		})
	}
	all, err := push.Truth(writes)
	if err != nil {
		return nil, err
	}
	changes := all[:0]
	for _, c := range all {
		id := stateOf{c.Partition.String(), c.Version}
		k, told := known[id]
		delete(known, id)
		switch {
		case told && (k.leader != c.Leader || k.epoch != c.LeaderEpoch):
			return nil, fmt.Errorf("the store has leader %d of %s in epoch %d as version %d, but %s was told of leader %d in epoch %d",
				c.Leader, id.key, c.LeaderEpoch, id.version, k.who, k.leader, k.epoch)
		case !told && uncertain[c.Zxid]:
			continue // only a minority of the servers has it, and no node saw it
		}
		// The proposal's time is rounded down to a millisecond.
		c.At += time.Millisecond + commitWithin
		if c.By = k.by; told {
			c.At = min(c.At, k.at)
		}
		changes = append(changes, c)
	}
	for id, k := range known { // any of them will do
		if k.by != "" {
			return nil, fmt.Errorf("%s was told that leader %d of %s in epoch %d is version %d, which the servers have not logged",
				k.by, k.leader, id.key, k.epoch, id.version)
		}
	}
	// If a write is committed, all earlier ones are too.
	for i := len(changes) - 2; i >= 0; i-- {
		changes[i].At = min(changes[i].At, changes[i+1].At)
	}
	return changes, nil
}

// learn adds what a line of the trace says about the store.
func learn(known map[stateOf]knowledge, e *tcp.Entry) error {
	acknowledged := e.What == push.TraceStoreWrite || e.What == push.TraceISRWrite
	if !acknowledged && e.What != push.TraceSnapshotRead {
		return nil
	}
	id := stateOf{e.Key, e.Version}
	k, told := known[id]
	if !told {
		k = knowledge{leader: e.Leader, epoch: e.Epoch, at: e.Time, who: e.Node}
	}
	if k.leader != e.Leader || k.epoch != e.Epoch {
		return fmt.Errorf("version %d of %s is leader %d in epoch %d for %s, and for %s leader %d in epoch %d",
			id.version, id.key, k.leader, k.epoch, k.who, e.Node, e.Leader, e.Epoch)
	}
	k.at = min(k.at, e.Time)
	if acknowledged && k.by == "" {
		k.by = e.Node
	}
	known[id] = k
	return nil
}
