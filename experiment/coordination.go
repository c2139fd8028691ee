package experiment

import (
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/experiment/internal/coordination"
	"github.com/stalemate-io/stalemate/internal/tree"
)

// onTree is the workload coordination.
type onTree struct{ *onKeys }

func beginCoordination(_ context.Context, r *recording) (work, error) {
	system, ok := r.running.(tree.System)
	if !ok {
		return nil, errors.New("the system has no tree of nodes")
	}
	t := system.Tree(keysName(r.run))
	w, err := coordination.New(t, r.rec, r.keyOptions(txnWriteShare))
	return onTree{&onKeys{w, r, t}}, err
}

// Committed adds nothing: the system's own log is read only for registers.
func (onTree) Committed(context.Context) (map[string]int64, error) { return nil, nil }
