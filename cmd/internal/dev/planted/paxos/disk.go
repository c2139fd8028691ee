package paxos

import (
	"errors"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/afero"
)

// Each line of these files is a checksum and a message. Any error of the disk is a panic.
const (
	walFile      = "wal" // the write-ahead log of promises and votes
	snapshotFile = "snapshot"
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func checksum(text string) uint32 { return crc32.ChecksumIEEE([]byte(text)) }

func appendRecord(b []byte, m message) []byte {
	text := m.text()
	b = strconv.AppendUint(b, uint64(crc32.ChecksumIEEE(text)), 16)
	b = append(append(b, ' '), text...)
	return append(b, '\n')
}

// parseRecords stops at a torn record.
func parseRecords(content []byte) (records []message) {
	for line := range strings.Lines(string(content)) {
		line, whole := strings.CutSuffix(line, "\n")
		sum, text, _ := strings.Cut(line, " ")
		if !whole || sum != strconv.FormatUint(uint64(checksum(text)), 16) {
			break
		}
		records = append(records, parseMessage(text))
	}
	return records
}

// record adds the promised ballot and some votes to what syncWAL will write.
func (s *Store) record(votes ...string) {
	s.unwritten = appendRecord(s.unwritten, message{kind: promise, ballot: s.promised, items: votes})
}

func (s *Store) syncWAL() {
	if len(s.unwritten) > 0 {
		writeAndSync(s.wal, s.unwritten)
		s.unwritten = nil
	}
}

func writeAndSync(f afero.File, content []byte) {
	_, err := f.Write(content)
	must(err)
	must(f.Sync())
}

func (s *Store) syncFolder() {
	f, err := s.node.Files.Open(".")
	must(err)
	must(f.Sync())
	must(f.Close())
}

// replaceFile is atomic and durable.
func (s *Store) replaceFile(name string, content []byte) {
	f, err := s.node.Files.Create(name + ".tmp")
	must(err)
	writeAndSync(f, content)
	must(f.Close())
	must(s.node.Files.Rename(name+".tmp", name))
	s.syncFolder()
}

func (s *Store) readFile(name string) []byte {
	content, err := afero.ReadFile(s.node.Files, name)
	if !errors.Is(err, fs.ErrNotExist) {
		must(err)
	}
	return content
}

func (s *Store) saveSnapshot(m message) { s.replaceFile(snapshotFile, appendRecord(nil, m)) }

// shortestWAL returns the acceptor's state as one record.
func (s *Store) shortestWAL() []byte {
	return appendRecord(nil, message{kind: promise, ballot: s.promised, items: s.votesAfter(0)})
}

func (s *Store) beginWAL(content []byte) {
	s.replaceFile(walFile, content)
	var err error
	s.wal, err = s.node.Files.OpenFile(walFile, os.O_WRONLY|os.O_APPEND, 0)
	must(err)
	s.unwritten = nil
}

// compact drops what a saved snapshot replaces. Some commands stay in memory, for peers that are a little behind.
func (s *Store) compact(saved int) {
	s.saving = false
	s.compacted = s.compactionPoint(saved)
	maps.DeleteFunc(s.votes, func(slot int, _ vote) bool { return slot <= s.compacted })
	maps.DeleteFunc(s.chosen, func(slot int, _ command) bool { return slot <= s.compacted-snapshotEvery })
	must(s.wal.Close())
	s.beginWAL(s.shortestWAL())
}

// load reads both files. All that it has read is durable afterwards.
func (s *Store) load() {
	s.syncFolder()
	for _, m := range parseRecords(s.readFile(snapshotFile)) {
		s.install(m)
	}
	s.compacted = s.applied
	content := s.readFile(walFile)
	var items []string
	for _, m := range parseRecords(content) {
		s.promised = m.ballot
		items = append(items, m.items...)
	}
	for _, item := range items {
		v := s.loadVote(item)
		s.votes[v.slot] = v
	}
	s.beginWAL(s.initialWAL(content))
}
