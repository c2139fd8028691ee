package hunt

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestTheHuntsOfEarlierReleasesResume(t *testing.T) {
	releases := os.DirFS("../../cmd/stalemate/testdata/stored")
	ofSystems, _ := fs.Glob(releases, "*/hunt/"+StateFile)
	ofOthers, _ := fs.Glob(releases, "*/*/hunt/"+StateFile)
	if len(ofSystems) == 0 || len(ofOthers) == 0 {
		t.Fatal("found no stored hunts")
	}
	for _, file := range append(ofSystems, ofOthers...) {
		t.Run(file, func(t *testing.T) {
			folder, err := fs.Sub(releases, filepath.ToSlash(filepath.Dir(file)))
			must(t, err)
			h := fakeCommand(t.TempDir(), "v1", healthy)
			must(t, os.CopyFS(h.Dir, folder))
			old, err := Read(h.Dir)
			must(t, err)
			h.Target = old.Subject.Target
			h.Seed = 0
			h.Shard = old.Shards[0]
			h.Shards = old.Of

			s := finish(t, h)
			keepsFindings := len(s.OldFindings) == len(old.Findings)
			keepsTrials := s.Outdated.Trials.sum() == old.Total().Trials.sum() // the fake hunt has other faults
			if !s.Finished || s.Covered.Passed() != 1 || !keepsFindings || !keepsTrials {
				t.Error(summaryOf(s))
			}
		})
	}
}
