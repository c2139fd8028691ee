package experiment

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestAWatchRemovesOnlyTheEvidenceOfItsOwnCluster(t *testing.T) {
	e := evidence{store: t.TempDir(), name: "watch-kafka"}
	began := time.Now()
	var folders []string
	for n, cluster := range append([]string{"other"}, slices.Repeat([]string{"own"}, evidenceRuns+1)...) {
		info := runs.Info{Settings: map[string]string{"cluster": cluster}, Started: began.Add(time.Duration(n) * time.Second)}
		x, err := e.create(info, "alarm", func(run *runs.Run) (*os.File, error) { return os.Create(run.Path("recording")) })
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(x.file.Close(), x.run.End(runs.Finished, nil)); err != nil {
			t.Fatal(err)
		}
		folders = append(folders, x.run.Dir)
	}
	for n, folder := range folders {
		if _, err := os.Stat(filepath.Join(folder, runs.InfoFile)); (err != nil) != (n == 1) {
			t.Errorf("run %d: %v", n, err)
		}
	}
}
