package runcheck

import (
	"context"
	"io/fs"
	"os"
	"runtime"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestAHistoryIsRecoveredFromAReadOnlyFolder(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links need a privilege")
	}
	killed := &runs.Run{Dir: t.TempDir()}
	const event = `{"index":0,"process":0,"type":"invoke","f":"write","value":1}` + "\n"
	if err := killed.WriteFile(runfolder.ClientsFile, []byte(event)); err != nil {
		t.Fatal(err)
	}
	defer func(usual BuiltIn) { builtIn = usual }(builtIn)
	builtIn.CompleteHistory = func(_ context.Context, run *runs.Run) (bool, error) {
		if run.Dir == killed.Dir {
			return false, fs.ErrPermission // a mode would not stop root
		}
		events, err := os.ReadFile(run.Path(runfolder.ClientsFile))
		if err != nil {
			return false, err
		}
		return true, run.WriteFile(runs.HistoryFile, events)
	}
	h, recovered, err := readOrRecoverHistory(t.Context(), killed)
	if err != nil || !recovered || len(h.Operations) != 1 {
		t.Errorf("expected one recovered operation, found %v, %v, %v", h, recovered, err)
	}
}
