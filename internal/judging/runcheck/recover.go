package runcheck

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// readOrRecoverHistory returns the history of a run, and whether it had to be recovered. A recovered history is
// saved in the run's folder if possible, because the disks of the nodes from which it comes are often deleted.
func readOrRecoverHistory(ctx context.Context, run *runs.Run) (h *histories.History, recovered bool, err error) {
	recovered, err = builtIn.CompleteHistory(ctx, run)
	if isUnwritable(err) {
		h, failed := recoverInTemporaryFolder(ctx, run)
		if failed == nil {
			return h, true, nil
		}
	}
	if err != nil {
		return nil, false, err
	}
	h, err = run.History()
	return h, recovered, err
}

func lacksHistory(run *runs.Run) bool {
	_, err := os.Stat(run.Path(runs.HistoryFile))
	return errors.Is(err, fs.ErrNotExist)
}

func isUnwritable(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.ENOSPC)
}

// recoverInTemporaryFolder recovers a history in a folder that has links to all files of the run.
func recoverInTemporaryFolder(ctx context.Context, run *runs.Run) (*histories.History, error) {
	original, err := filepath.Abs(run.Dir)
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(original)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "stalemate-recover-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	linked := &runs.Run{Dir: dir, Info: run.Info}
	for _, entry := range entries {
		if err := os.Symlink(filepath.Join(original, entry.Name()), linked.Path(entry.Name())); err != nil {
			return nil, err
		}
	}
	if _, err := builtIn.CompleteHistory(ctx, linked); err != nil {
		return nil, err
	}
	return linked.History()
}
