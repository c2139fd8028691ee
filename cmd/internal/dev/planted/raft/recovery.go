package raft

// This file has the bugs of planted.Recovery. Each adds steps of its own to those of the correct store.

import (
	"log"
	"strconv"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

// A step is a point at which a bug of recovery may use the node's files. Most steps come with an index of the log.
type step int

const (
	starting   step = iota // no file has been read
	logRead                // a start has read the files, and is about to rewrite the log
	started                // the state is restored; the index is that of the last entry
	elected                // the index is that of the first entry, which the leader is about to store
	storing                // a record is about to be written; the index is the one that it follows
	accepted               // a follower has written entries, but not synced them; the index is how far it may commit
	compacting             // a snapshot with the index is about to be saved
	compacted              // that snapshot is saved, and the log is rewritten
)

// reach runs the bug of recovery that is switched on, if there is one.
func (n *node) reach(at step, index int) {
	switch n.Bug {
	case planted.LogMovedAside:
		n.logMovedAside(at, index)
	case planted.StaleSegment:
		n.staleSegment(at, index)
	case planted.EpochAfterSnapshot:
		n.epochAfterSnapshot(at, index)
	case planted.AppliedBeforeData:
		n.appliedBeforeData(at, index)
	default:
		n.reachHeldOut(at, index)
	}
}

func (d *disk) has(name string) bool {
	_, err := d.Files.Stat(name)
	return err == nil
}

// saveNumber replaces a file with a number, atomically and durably.
func (d *disk) saveNumber(name string, number int) {
	host.Must(d.replace(name, []byte(strconv.Itoa(number))).Close())
}

// readNumber returns 0 if the file does not exist.
func (d *disk) readNumber(name string) int {
	b, _ := d.read(name)
	number, _ := strconv.Atoi(string(b)) // saveNumber never leaves a partial file
	return number
}

// logMovedAside renames the log to a backup before a start writes the recovered one. No start reads the backup, so
// after a crash in between, the node has only its snapshot.
func (n *node) logMovedAside(at step, _ int) {
	if at == logRead && n.disk.has("wal") {
		host.Must(n.Files.Rename("wal", "wal.old"))
	} else if at == logRead && n.disk.has("wal.old") {
		n.Bit("starts without its log")
	}
}

// staleSegment continues a long log in a second segment, which a start joins to the first. Compaction replaces the first
// segment and then removes the second. After a crash in between, the start replays old records on top of the new log.
func (n *node) staleSegment(at step, _ int) {
	const second, entriesInFirst = "wal.1", 64
	d := &n.disk
	switch {
	case at == storing && len(n.log) >= entriesInFirst && !d.has(second):
		d.sync()
		host.Must(d.wal.Close())
		d.wal = d.replace(second, nil)
	case at == compacted && d.has(second):
		host.Must(n.Files.Remove(second))
	case at == starting && d.has(second):
		n.Bit("replays its second segment without checking that it follows the first")
		head, _ := d.read("wal")
		tail, _ := d.read(second)
		host.Must(d.replace("wal", append(head, tail...)).Close())
		host.Must(n.Files.Remove(second))
	}
}

// epochAfterSnapshot keeps the term of the last leader whose data this node took in the file "epoch", which a start
// checks. The file has to be written before a snapshot of that term is installed, but is written afterwards.
func (n *node) epochAfterSnapshot(at step, _ int) {
	switch at {
	case elected, accepted, compacted:
		if n.disk.readNumber("epoch") < n.term {
			n.disk.saveNumber("epoch", n.term)
		}
	case started:
		if epoch := n.disk.readNumber("epoch"); epoch < n.snap.Term {
			n.Bit("has installed snapshot %d before it saved the epoch", n.snap.Index)
			log.Fatalf("epoch %d is older than the snapshot's term %d", epoch, n.snap.Term)
		}
	}
}

// appliedBeforeData saves the applied index before the snapshot that has the data. A start trusts that index, and so
// never applies the entries between the old snapshot and the one that was not saved.
func (n *node) appliedBeforeData(at step, index int) {
	if at == compacting && index == n.commit {
		n.disk.saveNumber("applied", index)
	} else if at == started {
		if applied := n.disk.readNumber("applied"); applied > n.commit {
			n.Bit("skips entries %d to %d", n.commit+1, applied)
			n.commit, n.commitTerm = applied, n.termAt(applied)
		}
	}
}
