package zookeeper

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Write is one change of a znode's data, according to the servers' transaction logs.
type Write struct {
	// Zxid is the position in the order of writes; the writes of one multi share it.
	Zxid int64
	// Time is when the ensemble's leader proposed it, by the leader's clock, to
	// the millisecond. It was committed later than that.
	Time time.Time
	// Session is the session of the client that asked for it.
	Session int64
	Path    string
	Data    []byte
	// Version is the znode's version after the write, 0 if the write created it.
	Version int32
	// Deleted reports that the znode was deleted; there is no data and no version.
	Deleted bool
	// Uncertain reports that only a minority has the write in its logs, so that it may
	// never have been committed.
	Uncertain bool
}

// Writes reads from the transaction logs of all servers what was written to the
// znodes for whose paths wanted returns true, in order of the zxids. dataDirs are the
// servers' data folders. The servers must have been stopped: then nothing can be
// added any more, and what is in no log never took effect.
//
// What is in the logs of a majority was committed. What only a minority has may have
// been committed later, to servers that received it with a snapshot and so never
// logged it, or may never have been committed; such a write is Uncertain. If another
// write was committed with its path and version, it is left out.
//
// It is an error if two servers logged different things under one zxid, or if a log
// is damaged anywhere but at the end of a file.
func Writes(dataDirs []string, wanted func(path string) bool) ([]Write, error) {
	merged := map[int64]*loggedTxn{}
	for _, dir := range dataDirs {
		err := readServerLog(dir, func(t txn) error {
			writes := t.writes(wanted)
			if len(writes) == 0 {
				return nil
			}
			m := merged[t.Zxid]
			if m == nil {
				m = &loggedTxn{writes: writes, first: dir}
				merged[t.Zxid] = m
			} else if !slices.EqualFunc(m.writes, writes, sameWrite) {
				return fmt.Errorf("the servers of %s and %s logged different writes under zxid %#x", m.first, dir, t.Zxid)
			}
			if m.last != dir {
				m.servers, m.last = m.servers+1, dir
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return settled(merged, len(dataDirs)), nil
}

// loggedTxn is one transaction as recorded in the logs that have it. It keeps the
// first and the last folder in which it was found, for errors and because a log may
// contain it twice.
type loggedTxn struct {
	writes      []Write
	servers     int
	first, last string
}

// settled sorts the writes and marks those that are uncertain.
func settled(merged map[int64]*loggedTxn, servers int) []Write {
	type version struct {
		path string
		n    int32
	}
	committed := map[version]bool{}
	var all []Write
	for _, zxid := range slices.Sorted(maps.Keys(merged)) {
		m := merged[zxid]
		for _, w := range m.writes {
			if w.Uncertain = m.servers <= servers/2; !w.Uncertain {
				committed[version{w.Path, w.Version}] = true
			}
			all = append(all, w)
		}
	}
	return slices.DeleteFunc(all, func(w Write) bool {
		return w.Uncertain && !w.Deleted && committed[version{w.Path, w.Version}]
	})
}

// writes returns what a transaction wrote to the wanted znodes.
func (t *txn) writes(wanted func(path string) bool) (out []Write) {
	for _, w := range t.Changes {
		if wanted(w.Path) {
			w.Zxid = t.Zxid
			w.Time = t.Time
			w.Session = t.Session
			out = append(out, w)
		}
	}
	return out
}

func sameWrite(a, b Write) bool {
	return a.Path == b.Path && bytes.Equal(a.Data, b.Data) && a.Version == b.Version && a.Deleted == b.Deleted
}

// DataDirs lists the folders in which the servers of an ensemble have left their
// data, however it ended; dir is the one with which it was launched.
func DataDirs(dir string) ([]string, error) {
	dirs, err := filepath.Glob(filepath.Join(dir, "zk*", "data"))
	if err == nil && len(dirs) == 0 {
		err = fmt.Errorf("%s: expected the folders of an ensemble's servers (zk1/data, …), found none", dir)
	}
	return dirs, err
}

// DataDirs lists the folders in which the servers keep their data.
func (e *Ensemble) DataDirs() []string {
	return xslices.ConvertAll(e.Nodes(), func(name string) string { return filepath.Join(e.Members[name].Dir, dataDir) })
}

// Log reads from the transaction logs of all servers what was written to the
// registers of a run whose znodes are under root (Registers.Root), like Writes.
func Log(dataDirs []string, root string) (*histories.Log, error) {
	writes, err := Writes(dataDirs, func(path string) bool {
		key, ok := strings.CutPrefix(path, root+"/")
		return ok && !strings.HasPrefix(key, noopPrefix)
	})
	if err != nil {
		return nil, err
	}
	log := &histories.Log{Complete: true}
	for _, w := range writes {
		key := strings.TrimPrefix(w.Path, root+"/")
		if w.Deleted {
			return nil, fmt.Errorf("zxid %#x: register %s was deleted, so that its versions do not tell its writes apart", w.Zxid, key)
		}
		n, err := strconv.ParseInt(string(w.Data), 10, 64)
		if err != nil {
			return nil, fmt.Errorf("zxid %#x: register %s: expected a number, found %q", w.Zxid, key, w.Data)
		}
		log.Writes = append(log.Writes, histories.LogWrite{
			Order: w.Zxid, Key: histories.String(key), Value: histories.Int(n), Version: histories.At(int64(w.Version)), Uncertain: w.Uncertain,
		})
	}
	return log, nil
}
