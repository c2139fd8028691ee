package serve

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// store reads the runs of a folder. It caches what it has read of a run until one of
// its files changes.
type store struct {
	root *os.Root

	mu    sync.Mutex
	known map[string]*entry
}

// entry is a run in the list.
type entry struct {
	ID      string // name/start, its path in the store
	Info    runs.Info
	Verdict *summary // nil if the run has no verdict yet
	// Err is why the folder cannot be read as a run.
	Err string
	// Busy is set while the run is in progress or is being checked.
	Busy bool

	isOfDemo bool
	stamp    string // changes with the files from which the entry was read
}

// Unfinished says how a run ended early and, if its verdict knows, when. It is empty for other runs.
func (e *entry) Unfinished() string {
	switch {
	case e.Verdict != nil && e.Verdict.Unfinished != nil:
		u := e.Verdict.Unfinished
		return fmt.Sprintf("%s after %s of %g s", reports.UnfinishedWord(u), timetext.Time(timetext.FromMS(u.RanMS)), u.PlannedMS/1000)
	case e.Info.Outcome == runs.Interrupted:
		return "interrupted"
	case e.Info.Outcome == runs.Running && !e.Busy:
		return "probably killed"
	}
	return ""
}

// summary is the part of a verdict that the list shows.
type summary struct {
	Badge             badge
	Result            result
	Fate              fate
	Operations        int
	Reads, StaleReads int
	Measured          bool
	LowerBounds       bool
	StalenessMS       float64
	VersionsBehind    float64
	// Deposed names the leaders that served stale or contradictory reads after they were deposed.
	Deposed []string
	// Untested is set if the run could not have shown such a read.
	Untested bool
	// Asked counts the reads that reached old leaders.
	Asked      int
	Unfinished *verdicts.Unfinished
}

func newStore(root *os.Root) *store { return &store{root: root, known: map[string]*entry{}} }

// list returns all runs, newest first. Links are skipped: their targets are listed
// themselves if they are in the store.
func (s *store) list() ([]*entry, error) {
	names, err := s.folders(".")
	if err != nil {
		return nil, err
	}
	var all []*entry
	for _, name := range names {
		starts, err := s.folders(name)
		if err != nil {
			return nil, err
		}
		for _, start := range starts {
			if e := s.entry(path.Join(name, start)); e != nil {
				all = append(all, e)
			}
		}
	}
	slices.SortFunc(all, func(a, b *entry) int {
		return cmp.Or(b.Info.Started.Compare(a.Info.Started), cmp.Compare(b.ID, a.ID))
	})
	return all, nil
}

func (s *store) folders(dir string) ([]string, error) {
	found, err := fs.ReadDir(s.root.FS(), dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // removed since it was listed
	}
	var names []string
	for _, d := range found {
		if d.IsDir() {
			names = append(names, d.Name())
		}
	}
	return names, err
}

// entry reads a run for the list; nil if the folder is not a run.
func (s *store) entry(id string) *entry {
	stamp := s.stamp(id, runs.InfoFile) + s.stamp(id, runs.VerdictFile) + s.stamp(id, runfolder.DemoMark)
	s.mu.Lock()
	e := s.known[id]
	s.mu.Unlock()
	if e == nil || e.stamp != stamp {
		r, err := s.open(id)
		if errors.Is(err, errNotHere) {
			return nil
		}
		e = &entry{ID: id, stamp: stamp, isOfDemo: s.stamp(id, runfolder.DemoMark) != noFile}
		if err != nil {
			e.Err = err.Error()
		} else {
			e.Info, e.Verdict = r.Info, summarize(r.Info.System, r.Verdict)
		}
		s.mu.Lock()
		s.known[id] = e
		s.mu.Unlock()
	}
	if e.Err == "" && e.Verdict == nil {
		now := *e
		now.Busy = s.awaitsVerdict(id, e.Info.Outcome)
		return &now
	}
	return e
}

const noFile = "-"

// stamp returns a text that changes with the content of a file, or noFile.
func (s *store) stamp(id, file string) string {
	info, err := s.root.Stat(path.Join(id, file))
	if err != nil {
		return noFile
	}
	return fmt.Sprintf("%d@%d ", info.Size(), info.ModTime().UnixNano())
}

func summarize(system string, v *verdicts.Verdict) *summary {
	if v == nil {
		return nil
	}
	var deposed []string
	for _, e := range v.Episodes {
		if e.DeposedLeader {
			deposed = append(deposed, e.Node)
		}
	}
	slices.Sort(deposed)
	asked, _ := cmp.Or(v.Tested, &verdicts.Tested{}).OldLeaderReads()
	return &summary{
		Deposed: slices.Compact(deposed), Untested: reports.Untested(v) != "", Asked: asked, Unfinished: v.Unfinished,
		Result: resultOf(system, v), Badge: finalBadge(v), Fate: fateOf(v), Operations: v.Operations, Reads: v.Reads, StaleReads: v.StaleReads,
		Measured: v.Measured, LowerBounds: v.LowerBounds, StalenessMS: v.StalenessMS.Max, VersionsBehind: v.VersionsBehind.Max,
	}
}

// run is a run with its complete verdict.
type run struct {
	ID      string
	Info    runs.Info
	Verdict *verdicts.Verdict // nil if there is none yet
}

// paths returns the verdict of each read path, or none if the run has no verdict.
func (x *run) paths() []reports.PathVerdict {
	if x.Verdict == nil {
		return nil
	}
	return reports.Paths(&x.Verdict.HistoryResult)
}

// open reads run.json and verdict.json. The error is errNotHere if the folder is not
// a run.
func (s *store) open(id string) (*run, error) {
	text, err := s.read(path.Join(id, runs.InfoFile))
	if err != nil {
		return nil, err
	}
	r := &run{ID: id}
	readFileOfRun := func(name string) ([]byte, error) { return s.read(path.Join(id, name)) }
	if r.Info, err = runs.ParseInfo(text, path.Join(id, runs.InfoFile), readFileOfRun); err != nil {
		return nil, err
	}
	text, err = s.read(path.Join(id, runs.VerdictFile))
	if errors.Is(err, errNotHere) {
		return r, nil
	}
	if err != nil {
		return nil, err
	}
	if r.Verdict, err = migrate.ParseVerdict(text, path.Join(id, runs.VerdictFile)); err != nil {
		return nil, fmt.Errorf("%w; delete that file, and run `stalemate check` to create it again", err)
	}
	return r, nil
}

// maxRead is the maximum that is read of run.json or verdict.json; both are far
// smaller.
const maxRead = 64 << 20

func (s *store) read(name string) (text []byte, err error) {
	f, err := s.file(name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	text, err = io.ReadAll(io.LimitReader(f, maxRead+1))
	if err == nil && len(text) > maxRead {
		err = fmt.Errorf("%s: expected at most %d MB", name, maxRead>>20)
	}
	return text, err
}

// file opens a regular file inside the store. For everything else, and everything
// that leads out of the store, it returns errNotHere.
func (s *store) file(name string) (*os.File, error) {
	if !fs.ValidPath(name) {
		return nil, errNotHere
	}
	// Checked first, because opening a pipe would wait for a program that writes to it.
	if info, err := s.root.Stat(name); err != nil || !info.Mode().IsRegular() {
		return nil, errNotHere
	}
	f, err := s.root.Open(name)
	if err != nil {
		return nil, errNotHere
	}
	return f, nil
}

// files is a run's folder: only regular files, and none from outside the store.
type files struct {
	store *store
	dir   string
}

// Open opens a file by its path inside the folder.
func (f files) Open(name string) (fs.File, error) {
	file, err := f.store.file(path.Join(f.dir, name))
	if err != nil || !fs.ValidPath(name) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return file, nil
}
