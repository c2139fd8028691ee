package load

import (
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/internal/driving/tree"
	"github.com/stalemate-io/stalemate/internal/experiment/coordination"
)

// onTree is the workload coordination.
type onTree struct{ *onKeys }

func beginCoordination(_ context.Context, e *Env) (Work, error) {
	system, ok := e.Cluster.Running.(tree.System)
	if !ok {
		return nil, errors.New("the system has no tree of nodes")
	}
	t := system.Tree(KeysName(e.Run))
	w, err := coordination.New(t, e.Recorder, e.KeyOptions(txnWriteShare))
	return onTree{&onKeys{w, e, t}}, err
}

// Committed adds nothing: the system's own log is read only for registers.
func (onTree) Committed(context.Context) (map[string]int64, error) { return nil, nil }
