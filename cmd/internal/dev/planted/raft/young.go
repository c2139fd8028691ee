package raft

// This file has the steps in which the bugs of planted.Young sit.

import (
	"log"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

// checkIdentity refuses the disk of another node. The correct store does without that.
func (d *disk) checkIdentity() {
	if d.Bug != planted.EmptyIdentity {
		return
	}
	if name, exists := d.read("identity"); !exists {
		d.Bit("writes its identity in place")
		host.Must(d.overwrite("identity", []byte(d.Name)).Close())
	} else if string(name) != d.Name {
		log.Fatal("the disk belongs to another node")
	}
}

// finishRecovery replaces the log with what was read of it. first was its first record.
func (d *disk) finishRecovery(first, all record) {
	isFirstLog := first.Term == 0 && all.Term > 0
	if d.Bug == planted.RecoveryInPlace && isFirstLog {
		d.Bit("rewrites its first log in place")
		d.wal = d.overwrite("wal", frame(all))
		return
	}
	d.rewrite(all)
}

// overwrite is like replace, but a crash can leave the file empty.
func (d *disk) overwrite(name string, content []byte) afero.File {
	f, err := d.Files.Create(name)
	host.Must(err)
	d.fill(f, name, content)
	return f
}
