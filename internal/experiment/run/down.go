package run

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A node is down if a sign of life is missing so many times. Each is waited for for at most livenessTimeout.
const (
	signTries        = 3
	livenessInterval = 500 * time.Millisecond
	livenessTimeout  = 2 * time.Second
)

// A signOfLife is something that a node does in any role. That its process runs is none, since that
// may only supervise the server.
type signOfLife struct {
	node string
	look func(ctx context.Context, node string) error
}

// signsOfLife returns the signs of life that the nodes give now: they accept connections, and tell their roles.
func (r *activeRun) signsOfLife(ctx context.Context) []signOfLife {
	if r.Site.Remote || r.IsElection() { // an instance may listen only while it leads
		return nil
	}
	var all []signOfLife
	if r.cluster.Listens != nil {
		for _, node := range r.cluster.Nodes() {
			all = append(all, signOfLife{node, r.cluster.Listens})
		}
	}
	if l := roles.OfCluster(r.cluster.ClusterWithAbilities); l.Roles != nil {
		for _, node := range l.Nodes {
			all = append(all, signOfLife{node, func(ctx context.Context, node string) error {
				_, err := l.Roles(ctx, node)
				return err
			}})
		}
	}
	given, _ := lookFor(ctx, all)
	return given
}

func lookFor(ctx context.Context, signs []signOfLife) (given, missing []signOfLife) {
	ctx, cancel := context.WithTimeout(ctx, livenessTimeout)
	defer cancel()
	errs := make([]error, len(signs))
	var wait sync.WaitGroup
	for i, s := range signs {
		wait.Go(func() { errs[i] = s.look(ctx, s.node) })
	}
	wait.Wait()
	for i, s := range signs {
		if errs[i] == nil {
			given = append(given, s)
		} else {
			missing = append(missing, s)
		}
	}
	return given, missing
}

// nodesDown returns a doubt if nodes no longer give some signs of life.
func nodesDown(ctx context.Context, signs []signOfLife) []verdicts.Note {
	for try := range signTries {
		if try > 0 {
			time.Sleep(livenessInterval)
		}
		_, signs = lookFor(ctx, signs)
		if len(signs) == 0 || ctx.Err() != nil {
			return nil
		}
	}
	nodes := xslices.ConvertAll(signs, func(s signOfLife) string { return s.node })
	slices.Sort(nodes)
	return folder.Notes(verdicts.CodeNodesDown, "down at the end, with no fault in force: "+strings.Join(slices.Compact(nodes), ", ")+"; look in the nodes' logs for why")
}
