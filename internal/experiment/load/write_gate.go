package load

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment/failover"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// gateWrites sets e.WriteGate if the run's own writes could keep an old leader from answering its reads, and returns
// the function for workloads.Load.Admit. It returns nil if no gate is needed.
func (e *Env) gateWrites() func(node string, op systems.Op) (done func(), ok bool) {
	blocksReads := e.Cluster.Can.WriteBlocksReads
	asksWithoutWriting := func(path systems.Path) bool { return !path.Writes && !path.Cached }
	if blocksReads == nil || !blocksReads() || !slices.ContainsFunc(e.Paths, asksWithoutWriting) {
		return nil
	}
	e.WriteGate = new(failover.WriteGate)
	onlyReads := map[string]bool{}
	for _, path := range e.Offer.Paths {
		onlyReads[path.Name] = !path.Writes
	}
	return func(node string, op systems.Op) (done func(), ok bool) {
		if onlyReads[op.Path] { // a write has no path
			return func() {}, true
		}
		return e.WriteGate.Admit(node)
	}
}
