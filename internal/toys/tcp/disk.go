package tcp

import (
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// disk is a node.Disk. Its content is in memory, and in a journal if there is one. All logs
// and files share the journal. So changes become durable in the order in which they were
// made, and one fsync is enough for all of them. Only the node's loop calls its methods.
type disk struct {
	content
	journal *journal // nil if the content is only in memory
	post    func(func())
	// written is the maximum size of the journal. When it reaches limit, the journal is
	// compacted.
	written, limit int64
}

// compactFrom is the minimum size at which a journal is compacted. It must also be twice as
// large as its content.
const compactFrom = 8 << 20

var _ node.Disk = (*disk)(nil)

// newDisk returns a disk with the content of a journal.
func newDisk(j *journal, c content, post func(func())) *disk {
	d := &disk{content: c, journal: j, post: post}
	if j != nil {
		d.written = j.size
		d.limit = max(compactFrom, 2*c.size())
	}
	return d
}

func (d *disk) write(w change) {
	d.apply(w)
	if d.journal == nil {
		return
	}
	d.written += int64(w.size())
	if d.written < d.limit {
		d.journal.write(w)
		return
	}
	d.written = d.size()
	d.limit = max(compactFrom, 2*d.written)
	d.journal.compact(d.clone())
}

// Append adds records to the end of a log.
func (d *disk) Append(log string, records ...[]byte) {
	for _, r := range records {
		d.write(change{kind: appendRecord, name: log, data: r})
	}
}

// Truncate keeps the first n records of a log.
func (d *disk) Truncate(log string, n int) {
	if n = max(0, n); n < len(d.logs[log]) {
		d.write(change{kind: truncateLog, name: log, keep: n})
	}
}

// Records returns a log's records, oldest first.
func (d *disk) Records(log string) [][]byte {
	l := d.logs[log]
	return l[:len(l):len(l)]
}

// Write replaces a file.
func (d *disk) Write(file string, data []byte) {
	d.write(change{kind: replaceFile, name: file, data: slices.Clone(data)})
}

// Read returns a file's content, or nil if there is no such file.
func (d *disk) Read(file string) []byte { return d.files[file] }

// Sync calls done once everything written so far is durable.
func (d *disk) Sync(done func()) {
	if d.journal == nil {
		d.post(done)
		return
	}
	d.journal.sync(func() { d.post(done) })
}

// ReadDisk returns the disk of a node that does not run. Changes to it stay in memory.
func ReadDisk(dir string) (node.Disk, error) {
	c, _, _, err := readJournal(filepath.Join(dir, journalName))
	if err != nil {
		return nil, err
	}
	return newDisk(nil, c, func(f func()) { f() }), nil
}
