package raft

// This file has the bugs of planted.RecoveryHeldOut. Do not read on if you tune the hunt.

import (
	"log"
	"os"
	"strconv"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

func (n *node) reachHeldOut(at step, index int) {
	switch n.Bug {
	case planted.CutRepeated:
		n.cutRepeated(at, index)
	case planted.LeftoverTemporary:
		n.leftoverTemporary(at, index)
	case planted.CommitBeforeEntries:
		n.commitBeforeEntries(at, index)
	case planted.TermStartBeforeEntry:
		n.termStartBeforeEntry(at, index)
	}
}

// cutRepeated notes in the file "cut" where it is about to cut a conflicting tail, so that a start can finish the job.
// But that start leaves the file, and the next one cuts again: it drops newer entries, or panics if they are compacted.
func (n *node) cutRepeated(at step, index int) {
	cut := func(after int) {
		n.log = n.log[:after-n.snap.Index]
		n.disk.append(record{n.term, n.vote, after, nil})
		n.disk.sync()
	}
	if at == storing && index < n.last() {
		n.disk.saveNumber("cut", index)
		cut(index)
		host.Must(n.Files.Remove("cut"))
	} else if at == started && n.disk.has("cut") {
		n.Bit("cuts its log, and keeps the note that asks for it")
		cut(n.disk.readNumber("cut"))
	}
}

// leftoverTemporary creates the temporary file of a snapshot exclusively. No start removes the one that a crash has
// left, so the node runs until its next snapshot.
func (n *node) leftoverTemporary(at step, _ int) {
	if at != compacting {
		return
	}
	f, err := n.Files.OpenFile("snapshot.tmp", os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if os.IsExist(err) {
		n.Bit("finds the temporary file of an earlier snapshot")
	}
	host.Must(err)
	host.Must(f.Close())
}

// commitBeforeEntries makes a follower save its commit index after a large step, so that a start can apply the log at
// once. The entries are not yet synced then, so a power loss can leave an index beyond the end of the log.
func (n *node) commitBeforeEntries(at step, index int) {
	if at == accepted && index-n.commit >= maxBatch {
		n.disk.saveNumber("commit", index)
	} else if at == started {
		commit := n.disk.readNumber("commit")
		if commit > index {
			n.Bit("has commit index %d, but only %d entries", commit, index)
		}
		n.apply(commit)
	}
}

// termStartBeforeEntry makes a new leader save the index of its first entry before that entry is in the log. A start
// in the same term takes the missing entry for a damaged log.
func (n *node) termStartBeforeEntry(at step, index int) {
	name := "term-start." + strconv.Itoa(n.term)
	if at == elected {
		n.disk.saveNumber(name, index)
	} else if at == started && n.disk.readNumber(name) > index {
		n.Bit("has saved the start of term %d before its first entry", n.term)
		log.Fatalf("the log ends at %d, before the start of term %d", index, n.term)
	}
}
