package hunt

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/machine/filelock"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/text/bom"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// StateFile is the file in the folder of a hunt from which it resumes.
const StateFile = "hunt.json"

// What else the folder of a hunt holds.
const (
	lockFile    = "hunt.lock"
	scratchDir  = "trial"
	runsDir     = "runs"
	findingsDir = "findings"
	reportFile  = "report.md"
)

var errNoHunt = errors.New("expected the folder of a hunt, found no " + StateFile)

// createAndLockFolder claims a hunt's folder. A hunt deletes files there, so it must hold nothing else.
func createAndLockFolder(dir string) (*os.File, error) {
	entries, _ := os.ReadDir(dir)
	if len(entries) > 0 && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == StateFile || e.Name() == lockFile }) {
		return nil, refusedErrorf("--out %s: expected an empty folder, or the folder of an earlier hunt", dir)
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_CREATE|os.O_RDWR, 0o666)
	if err != nil {
		return nil, err
	}
	if ours, err := filelock.Lock(f); !ours {
		return nil, errors.Join(refusedErrorf("another hunt is using %s: choose another --out", dir), err, f.Close())
	}
	return f, nil
}

// Read returns the hunt in a folder.
func Read(dir string) (*State, error) {
	file := filepath.Join(dir, StateFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, refusedErrorf("%s: %w", dir, errNoHunt)
	} else if err != nil {
		return nil, refusedErrorf("%w", err)
	}
	if text, err = migrate.UpgradeHunt(bom.Decode(text), os.DirFS(dir)); err != nil {
		return nil, refusedErrorf("%s: %w", file, err)
	}
	s := &State{dir: dir}
	switch err := json.Unmarshal(text, s); {
	case err != nil:
		return nil, refusedErrorf("%s: expected the JSON of a hunt: %w", file, err)
	case len(s.Shards) == 0 || slices.Min(s.Shards) < 0 || slices.Max(s.Shards) >= s.Of:
		return nil, refusedErrorf("%s: expected shards from 0 to n-1, found %v of %d", file, s.Shards, s.Of)
	case slices.Contains(s.Findings, nil) || slices.ContainsFunc(s.keptRuns(), func(run string) bool { return !filepath.IsLocal(run) || run != filepath.Base(run) }):
		return nil, refusedErrorf("%s: expected each finding and sample to name a folder in %s", file, runsDir)
	}
	return s, nil
}

func (s *State) runDir(name string) string { return filepath.Join(s.dir, runsDir, name) }

func (s *State) findingDir(f *Finding) string {
	return filepath.Join(s.dir, findingsDir, f.folderName())
}

// saveWithRun saves the state, and before it the run of an outcome if the state names it. The nodes' data
// is left out: etcd alone reserves 128 MB for each.
func (s *State) saveWithRun(o trialOutcome) error {
	if slices.Contains(s.keptRuns(), o.name()) {
		files, _ := fs.Glob(os.DirFS(o.dir), runs.NodesDir+"/*/*")
		for _, file := range files {
			path := filepath.Join(o.dir, file)
			if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
				if err := os.RemoveAll(path); err != nil {
					return err
				}
			}
		}
		if err := errors.Join(os.MkdirAll(s.runDir(""), 0o777), os.Rename(o.dir, s.runDir(o.name()))); err != nil {
			return err
		}
	}
	return s.save()
}

// keptRunName matches the names that a hunt gives to runs: their start, and the numbers of their trial and shard.
// Anything else among them was put there by the user.
var keptRunName = regexp.MustCompile(`^\d{8}T\d{6}\.\d{3}Z(-\d+)*$`)

// save writes the state and the reports. Runs are removed only once the state on disk no longer
// names them, so the program may be killed at any point.
func (s *State) save() error {
	text, err := json.MarshalIndent(s, "", "  ")
	if err == nil {
		err = writeIfChanged(s.dir, StateFile, string(text)+"\n")
	}
	if err != nil {
		return err
	}
	for _, f := range s.Findings {
		dir := s.findingDir(f)
		err = errors.Join(err, os.MkdirAll(dir, 0o777),
			writeIfChanged(dir, runs.ScheduleFile, s.scheduleFile(f)),
			writeIfChanged(dir, reportFile, s.markdownReport(f)))
		if s.PlainSchedule(f) != "" {
			err = errors.Join(err, writeIfChanged(dir, plainScheduleFile, s.plainFaults(f)))
		} else { // shrinking may have left no fault
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, plainScheduleFile)))
		}
		if text := f.policyText(); text != "" {
			err = errors.Join(err, writeIfChanged(dir, PolicyBeside(runs.ScheduleFile), text))
		}
		for _, v := range f.Variants { // which may have been a finding
			if v.name() != "" && !slices.ContainsFunc(s.Findings, func(g *Finding) bool { return g.name() == v.name() }) {
				err = errors.Join(err, os.RemoveAll(filepath.Join(s.dir, findingsDir, v.name())))
			}
		}
	}
	entries, _ := os.ReadDir(s.runDir(""))
	for _, e := range entries {
		if keptRunName.MatchString(e.Name()) && !slices.Contains(s.keptRuns(), e.Name()) {
			err = errors.Join(err, os.RemoveAll(s.runDir(e.Name())))
		}
	}
	return err
}

// writeFile is replaced by tests, which would spend their time on syncs.
var writeFile = func(dir, name string, text []byte) error {
	return outfile.Owned(filepath.Join(dir, name)).Write(text)
}

func writeIfChanged(dir, name, text string) error {
	if old, err := os.ReadFile(filepath.Join(dir, name)); err == nil && string(old) == text {
		return nil
	}
	return writeFile(dir, name, []byte(text))
}

// Merge joins the shards of a hunt in a new folder.
func Merge(out string, dirs []string) (*State, error) {
	var all *State
	sources := map[string]string{}
	for _, dir := range dirs {
		s, err := Read(dir)
		if err != nil {
			return nil, err
		}
		if all == nil {
			all = &State{Format: format, Subject: s.Subject, Seed: s.Seed, Of: s.Of, Finished: true, dir: out}
		}
		if s.Subject.String() != all.Subject.String() || s.Of != all.Of {
			return nil, refusedErrorf("%s: expected a hunt of %v in %s, found one of %v in %d", dir, all.Subject, english.Count(all.Of, "shard"), s.Subject, s.Of)
		}
		for _, n := range s.Shards {
			if slices.Contains(all.Shards, n) {
				return nil, refusedErrorf("%s: expected each shard once, found %d/%d again", dir, n, s.Of)
			}
			all.Shards = append(all.Shards, n)
		}
		all.mergeShard(s, func(run string) string {
			name := fmt.Sprintf("%s-%d", run, s.Shards[0])
			sources[name] = s.runDir(run)
			return name
		})
	}
	slices.Sort(all.Shards)
	lock, err := createAndLockFolder(out)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if _, err := Read(out); !errors.Is(err, errNoHunt) {
		return nil, refusedErrorf("--out %s holds a hunt already: expected a new folder", out)
	}
	for _, name := range all.keptRuns() {
		if err := errors.Join(os.RemoveAll(all.runDir(name)), os.CopyFS(all.runDir(name), os.DirFS(sources[name]))); err != nil {
			return nil, fmt.Errorf("copying %s: %w", sources[name], err)
		}
	}
	return all, errors.Join(all.restoreReplay(), all.save())
}

// mergeShard adds a shard, whose runs get new names. Of two examples it prefers one that failed again,
// and then the shorter.
func (s *State) mergeShard(shard *State, rename func(string) string) {
	s.Finished = s.Finished && shard.Finished
	s.Covered.add(shard.Covered)
	for result, run := range shard.Samples {
		s.setSampleRun(result, rename(run))
	}
	for _, f := range shard.Findings {
		f.Run = rename(f.Run)
		for i, v := range f.Variants {
			f.Variants[i].Run = rename(v.Run)
		}
		old := s.add(f)
		better := f.Failures > 0
		if better == (old.Failures > 0) {
			better = f.Trial.faultCount() < old.Trial.faultCount()
		}
		if better && old.isRepeatedBy(f.Symptom) && old.sameCulprit(f.Symptom) && slices.Equal(f.Paths, old.Paths) && f.hasPointOf(old) {
			f.Seen = old.Seen
			f.Number = old.Number
			f.Variants = old.Variants
			*old = *f
		}
	}
}
