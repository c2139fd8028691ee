package hunt

import (
	"encoding/json"
	"errors"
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
	case slices.Contains(s.Findings, nil) || slices.Contains(s.OldFindings, nil) || slices.ContainsFunc(s.keptRuns(), isNoFolderName):
		return nil, refusedErrorf("%s: expected each finding and sample to name a folder in %s", file, runsDir)
	case slices.ContainsFunc(s.allFindings(), func(f *Finding) bool { return f.Recovery != nil && f.CrashAt == nil }):
		return nil, refusedErrorf("%s: expected each finding of a crash image to name its crash", file)
	}
	return s, nil
}

func isNoFolderName(name string) bool { return !filepath.IsLocal(name) || name != filepath.Base(name) }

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
		err = errors.Join(err, s.saveFinding(f, f.Standing()), s.removeFoldersOfVariants(f))
	}
	for _, f := range s.OldFindings {
		err = errors.Join(err, s.asOf(f).saveFinding(&f.Finding, f.Standing()+"\n"+f.Status()))
	}
	entries, _ := os.ReadDir(s.runDir(""))
	for _, e := range entries {
		if keptRunName.MatchString(e.Name()) && !slices.Contains(s.keptRuns(), e.Name()) {
			err = errors.Join(err, os.RemoveAll(s.runDir(e.Name())))
		}
	}
	return err
}

// saveFinding writes the folder of a finding. Its report begins with introduction.
func (s *State) saveFinding(f *Finding, introduction string) error {
	dir := s.findingDir(f)
	err := errors.Join(os.MkdirAll(dir, 0o777), writeIfChanged(dir, reportFile, s.markdownReport(f, introduction)))
	if f.hasSchedule() {
		err = errors.Join(err, writeIfChanged(dir, runs.ScheduleFile, s.scheduleFile(f)))
	}
	if f.hasImage() {
		err = errors.Join(err, s.saveImage(f))
	}
	if s.PlainSchedule(f) != "" {
		err = errors.Join(err, writeIfChanged(dir, plainScheduleFile, s.plainFaults(f)))
	} else { // shrinking may have left no fault
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, plainScheduleFile)))
	}
	if text := f.policyText(); text != "" {
		err = errors.Join(err, writeIfChanged(dir, PolicyBeside(runs.ScheduleFile), text))
	}
	return err
}

// removeFoldersOfVariants removes the folders that a finding's variants had while they were findings.
func (s *State) removeFoldersOfVariants(f *Finding) (err error) {
	for _, v := range f.Variants {
		if v.name() != "" && !slices.ContainsFunc(s.allFindings(), func(g *Finding) bool { return g.name() == v.name() }) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(s.dir, findingsDir, v.name())))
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
