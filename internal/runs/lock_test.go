package runs

import (
	"errors"
	"os"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/filelock"
)

func isLockedAt(t *testing.T, path string) bool {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	wasFree, _ := filelock.Lock(file)
	return !wasFree
}

func TestARunIsLockedUntilItFailsAndLeavesItsFolderFree(t *testing.T) {
	run, err := Create(t.TempDir(), Info{Name: "locked"})
	if err != nil {
		t.Fatal(err)
	}
	if err := run.End(Finished, nil); err != nil {
		t.Fatal(err)
	}
	if !isLockedAt(t, run.Path(InfoFile)) || isLockedAt(t, run.Dir) {
		t.Error("a run that is being checked must lock run.json, and not its folder")
	}
	if err := run.End(Broken, errors.New("no verdict")); err != nil || isLockedAt(t, run.Path(InfoFile)) {
		t.Error("a run that failed is still locked", err)
	}
}
