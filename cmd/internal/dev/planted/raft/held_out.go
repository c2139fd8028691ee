package raft

// This file has the steps in which the bugs of planted.HeldOut sit, each beside the correct code.

import (
	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

// onAccepted notes how much of the log a peer has, after it has accepted a request.
func (n *node) onAccepted(p *peer, a reply) {
	p.match = max(p.match, a.Index)
	p.next = max(p.next, a.Index+1)
	if n.Bug == planted.MatchAtReply && p.match < n.last() {
		n.onlyOnce.Do(func() { n.Bit("counts entries that a peer has not confirmed, and will again") })
		p.match = n.last()
	}
}

// mayCommit reports whether an entry that a majority has may commit. A later leader can still
// overwrite one of an earlier term.
func (n *node) mayCommit(i int) bool {
	if n.Bug == planted.OldTermCommit && n.termAt(i) != n.term {
		n.Bit("commits entry %d of term %d in term %d", i, n.termAt(i), n.term)
		return true
	}
	return n.termAt(i) == n.term
}

// accept stores the entries of a request whose predecessor matches. It cuts the log only at a
// conflict, because a late request may end before entries that this node has acknowledged.
func (n *node) accept(q request) {
	after := q.Index
	entries := q.Entries
	for len(entries) > 0 && (after < n.snap.Index || n.termAt(after+1) == entries[0].Term) {
		after++
		entries = entries[1:]
	}
	if len(entries) == 0 {
		if n.Bug != planted.BlindTruncation || after < n.snap.Index || after == n.last() {
			return
		}
		n.Bit("cuts entries %d to %d without a conflict", after+1, n.last())
	}
	if after < n.last() {
		n.Log.Printf("truncates entries %d to %d", after+1, n.last())
		if after < n.commit {
			n.Harm("overwrites committed entries %d to %d", after+1, n.commit)
		}
	}
	n.store(after, entries...)
}

// fill gives a new file its content, durably.
func (d *disk) fill(f afero.File, name string, content []byte) {
	_, err := f.Write(content)
	host.Must(err)
	if d.Bug == planted.UnsyncedSnapshot && name == "snapshot" {
		d.Bit("does not sync the snapshot")
		return
	}
	host.Must(f.Sync())
}

// upToDate reports whether a candidate's log is at least as new as this node's.
func (n *node) upToDate(q request) bool {
	asNew := func(term int) bool { return q.Prev > term || (q.Prev == term && q.Index >= n.last()) }
	ok := asNew(n.termAt(n.last()))
	if n.Bug == planted.EmptyLogVote && len(n.log) == 0 && !ok && asNew(0) {
		n.Bit("prefers entry %d of term %d to its snapshot %d of term %d", q.Index, q.Prev, n.snap.Index, n.snap.Term)
		return true
	}
	return ok
}
