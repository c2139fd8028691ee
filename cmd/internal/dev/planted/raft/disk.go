package raft

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io/fs"
	"log"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

// An operation changes a key.
type operation string

const (
	opPut operation = "put"
	opCAS operation = "cas" // only if the key has the expected value
)

// An entry without Op is the no-op of a new leader.
type entry struct {
	Term     int
	Op       operation `json:",omitempty"`
	Key      string    `json:",omitempty"`
	Value    string    `json:",omitempty"`
	Expected string    `json:",omitempty"`
}

// A snapshot is the data after the entry with this index and term.
type snapshot struct {
	Index, Term int
	Data        map[string]string
}

// A record of the file "wal" sets term and vote, cuts the log after After, and appends Entries.
type record struct {
	Term    int
	Vote    string
	After   int
	Entries []entry `json:",omitempty"`
}

// disk keeps the files "wal" and "snapshot". Any error ends the process.
type disk struct {
	*host.Host
	wal   afero.File
	dirty bool // wal has writes that are not synced
}

// frame encodes v as length, checksum and JSON.
func frame[T record | snapshot](v T) []byte {
	body, err := json.Marshal(v)
	host.Must(err)
	b := binary.BigEndian.AppendUint32(nil, uint32(len(body)))
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(body))
	return append(b, body...)
}

// unframe decodes the first frame of b into v. It fails if the frame is incomplete or damaged.
func unframe[T record | snapshot](b []byte, v *T) (rest []byte, ok bool) {
	if len(b) < 8 {
		return b, false
	}
	end := 8 + int(binary.BigEndian.Uint32(b))
	if end > len(b) || crc32.ChecksumIEEE(b[8:end]) != binary.BigEndian.Uint32(b[4:]) {
		return b, false
	}
	return b[end:], json.Unmarshal(b[8:end], v) == nil
}

// append adds a record to the log. It is durable after the next sync.
func (d *disk) append(r record) {
	d.write(frame(r))
	d.dirty = true
}

func (d *disk) sync() {
	if d.dirty {
		host.Must(d.wal.Sync())
		d.dirty = false
	}
}

func (d *disk) syncFolder() {
	f, err := d.Files.Open(".")
	host.Must(err)
	host.Must(f.Sync())
	host.Must(f.Close())
}

// replace swaps in a new file atomically, and returns it open.
func (d *disk) replace(name string, content []byte) afero.File {
	f, err := d.Files.Create(name + ".tmp")
	host.Must(err)
	d.fill(f, name, content)
	host.Must(d.Files.Rename(name+".tmp", name))
	d.syncFolder()
	return f
}

func (d *disk) saveSnapshot(s snapshot) { host.Must(d.replace("snapshot", frame(s)).Close()) }

// rewrite replaces the whole log with one record.
func (d *disk) rewrite(r record) {
	if d.wal != nil {
		host.Must(d.wal.Close())
	}
	d.wal = d.replace("wal", frame(r))
	d.dirty = false
}

func (d *disk) read(name string) (content []byte, exists bool) {
	b, err := afero.ReadFile(d.Files, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false
	}
	host.Must(err)
	return b, true
}

// load returns the snapshot, and one record with the log that follows it. All of it is durable afterwards.
// It calls beforeRewrite when it has read the files, and has not yet changed them.
func (d *disk) load(beforeRewrite func()) (s snapshot, all record) {
	d.checkIdentity()
	d.syncFolder()
	s.Data = map[string]string{}
	if b, exists := d.read("snapshot"); exists {
		if _, ok := unframe(b, &s); !ok {
			log.Fatal("the snapshot is damaged")
		}
	}
	b, exists := d.read("wal")
	d.Log.Printf("start fresh=%v", !exists)
	var oldest record // only for the bug RecoveryInPlace
	for first := true; len(b) > 0; first = false {
		var r record
		var ok bool
		if b, ok = unframe(b, &r); !ok {
			if d.Bug == planted.TornTail {
				d.Bit("%d bytes of a torn record", len(b))
				log.Fatal("the log is damaged")
			}
			d.Log.Printf("dropping a torn record of %d bytes", len(b))
			break
		}
		if first {
			oldest = r
			all.After = r.After
		}
		all.Term, all.Vote = r.Term, r.Vote
		all.Entries = append(all.Entries[:r.After-all.After], r.Entries...)
	}
	// The node may have stopped between saving a snapshot and rewriting the log.
	if covered := s.Index - all.After; covered < 0 {
		log.Fatal("there is a gap between the snapshot and the log")
	} else if covered > len(all.Entries) || (covered > 0 && all.Entries[covered-1].Term != s.Term) {
		all.Entries = nil // the log ends before the snapshot, or conflicts with it
	} else {
		all.Entries = all.Entries[covered:]
	}
	all.After = s.Index
	beforeRewrite()
	d.finishRecovery(oldest, all)
	return s, all
}
