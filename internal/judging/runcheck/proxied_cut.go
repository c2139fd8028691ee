package runcheck

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/runs"
)

// proxiedCutDoubts returns a doubt if proxies cut off the leader of an election, and that never moved the lead. A proxy keeps
// its sockets open, so the kernel answers keepalive probes for the leader. A lock that lasts as long as a connection,
// such as PostgreSQL's advisory lock, is then never freed.
func proxiedCutDoubts(info *runs.Info, v *checker.Verdict) []checker.Note {
	// The cuts of a schedule may be shorter than the lease on purpose.
	if v.Election == nil || !info.Proxied || (info.Settings["schedule"] != "" && v.WhyUntested() == "") {
		return nil
	}
	name := ""
	for _, f := range v.Tested.Faults {
		if !f.AimedAtLeader || f.ToMS == nil || f.Traits.Any(histories.Kills|histories.Restarts|histories.Pauses) {
			continue
		}
		if slices.ContainsFunc(v.Election.Takeovers, func(t checker.Takeover) bool { return t.Fault == f.Name || (t.AtMS >= *f.FromMS && t.AtMS <= *f.ToMS) }) {
			return nil
		}
		name = f.Name
	}
	if name == "" {
		return nil
	}
	return []checker.Note{newNote(checker.CodeProxiedCut, name+" moved no lead, so no partition was tested. The cut was made by a proxy, which keeps connections open. "+
		"If the lock lasts as long as a connection, put the store under processes and let it listen on ${ip}, which gives real partitions. "+
		"If a lease is longer than the cut was, raise --depose-within")}
}
