package runcheck

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// proxiedCutDoubts checks a test of an application's leader election whose network partitions
// ("cuts") were made by proxies. It returns a doubt, which keeps the run from passing, if the
// leader was cut off but none of these cuts led to a new leader.
//
// The likely reason is the proxy. It keeps its sockets open, so the kernel answers keepalive probes
// on behalf of the leader. A lock that lasts as long as a connection, such as PostgreSQL's advisory
// lock, is then never released, and the run has not tested a real partition.
func proxiedCutDoubts(info *runs.Info, v *verdicts.Verdict) []verdicts.Note {
	if v.Election == nil || !info.Proxied {
		return nil
	}
	// The user's own schedule may make cuts shorter than the lease on purpose. So accept such a run
	// if it has tested a change of leader in another way.
	if info.Settings["schedule"] != "" && v.WhyUntested() == "" {
		return nil
	}
	name := "" // of a cut that did not change the leader
	for _, f := range v.Tested.Faults {
		// A fault that is aimed at the leader and leaves its process running is a cut.
		isCutOfLeader := f.AimedAtLeader && !f.Traits.Any(histories.Kills|histories.Restarts|histories.Pauses)
		hasEnded := f.ToMS != nil
		if !isCutOfLeader || !hasEnded {
			continue
		}
		// A takeover counts if the checker attributes it to this fault, or if it occurred during it.
		isDueToCut := func(t verdicts.Takeover) bool {
			return t.Fault == f.Name || (t.AtMS >= *f.FromMS && t.AtMS <= *f.ToMS)
		}
		if slices.ContainsFunc(v.Election.Takeovers, isDueToCut) {
			return nil
		}
		name = f.Name
	}
	if name == "" {
		return nil
	}
	text := name + " moved no lead, so no partition was tested. The cut was made by a proxy, which keeps connections open. " +
		"If the lock lasts as long as a connection, put the store under processes and let it listen on ${ip}, which gives real partitions"
	if advice := info.AdviseLongerFaults(); advice != "" {
		text += ". If a lease is longer than the cut was, " + advice
	}
	return []verdicts.Note{newNote(verdicts.CodeProxiedCut, text)}
}
