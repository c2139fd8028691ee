package experiment

import (
	"context"
	"errors"
	"io/fs"
	"sync"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// Recheck returns a policy.Recheck for a run that was judged with some options.
func Recheck(ctx context.Context, run *runs.Run, o checker.Options) func([]string, checker.Level, []checker.Kind) (*checker.Verdict, error) {
	history := sync.OnceValues(run.History)
	ownLog := sync.OnceValues(run.Log)
	return func(paths []string, level checker.Level, allowed []checker.Kind) (*checker.Verdict, error) {
		h, err := history()
		if err != nil {
			return nil, err
		}
		log, err := ownLog()
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		o := o
		info := run.Info
		o.MaxStaleness, info.MaxStaleness = 0, 0 // only the level is asked for
		o.Paths = paths
		o.Promise = level
		o.Allowed = allowed
		return JudgeHistory(ctx, &info, h, log, o)
	}
}
