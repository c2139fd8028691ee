package incident

import (
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// Missing is what a history lacks to decide whether a read was a deposed leader's.
type Missing = string

// checker.OpenRead explains the values.
const (
	MissingRole     Missing = "role"
	MissingTakeover Missing = "takeover"
	MissingEpoch    Missing = "epoch"
	MissingLeader   Missing = "leader"
	MissingShard    Missing = "shard"
	MissingNode     Missing = "node"
)

// OpenRead converts to checker.OpenRead, which explains its fields.
type OpenRead struct {
	Node, Path      string
	Event           int
	AtMS, OverlapMS *float64
	Missing         Missing
	Why, Remedy     string
}

// doubt is why a read is open.
type doubt struct {
	missing Missing
	// term is the one that the node may have acted on, if its successor is known.
	term *leaderTerm
}

// about describes an open read.
func (d doubt) about(h *histories.History, read *histories.Operation) *OpenRead {
	open := &OpenRead{Node: h.Nodes[read.Node], Path: h.Paths[read.Path], Event: int(read.Completed), AtMS: words.KnownMS(read.Return), Missing: d.missing}
	since := h.Operations[0].Call
	if r := d.term; r != nil && r.earliestWrite != nil {
		since = r.earliestWrite.Return
	}
	if read.Return != histories.UnknownTime {
		open.OverlapMS = new(words.MS(read.Return - since))
	}
	open.Why, open.Remedy = d.explain(words.Node(open.Node))
	return open
}

func (d doubt) explain(node string) (why, remedy string) {
	switch d.missing {
	case MissingRole:
		replaced := words.Node(d.term.successor.Node) + " had taken over" + words.Prefixed(" ", d.term.keyName())
		if at := d.term.Resigned; at != nil {
			return fmt.Sprintf("%s, and %s was seen to resign only at %s", replaced, node, words.Moment(at.Latest, at.Position)),
				"record roles more often, or read on a path that is declared leader-only"
		}
		return replaced + ", and nothing shows when " + node + " gave up the lead",
			"record when nodes resign (the event resigns, or role in an experiment file), or declare a path that only leaders serve as leader-only"
	case MissingTakeover:
		if d.term != nil && d.term.successor.dated {
			return "its successor was noticed too late to tell", "record each node's own role, and more often"
		}
		return "another node may have taken over before that was recorded", "record every leader with the field earliest, and list the nodes in the event members"
	case MissingEpoch:
		return "two nodes said that they led, and nothing shows which was elected last", "record the epoch of each leader"
	case MissingShard:
		return "nothing shows which leader's data was stale", "give each operation the field shard"
	case MissingNode:
		return "the read names no node", "give each read the field node"
	}
	return "not every leader is recorded", "record every leader, also the first, with the field earliest, and list the nodes in the event members"
}

// LateAnswer returns the worst open read that no failover accounts for, among those that had to wait while their key
// changed. Such a read is not stale, so no episode has it either. The result is nil if there is none.
func (a *Account) LateAnswer() (worst *OpenRead) {
	for i := 0; a.timed && i < len(a.h.Operations); i++ {
		read := &a.h.Operations[i]
		if read.Outcome != histories.Happened || read.Return-read.Call <= recorded.Reaction || !a.roles.Reads(read) {
			continue
		}
		write := a.changeElsewhere(nil, read, read.Invoked, read.Completed)
		if write == nil {
			continue
		}
		d := a.blameFor(read, write).doubt
		if overlap := words.MS(read.Return - write.Return); d.missing != "" && d.term == nil && (worst == nil || overlap > *worst.OverlapMS) {
			worst = d.about(a.h, read)
			worst.OverlapMS = &overlap
		}
	}
	return worst
}
