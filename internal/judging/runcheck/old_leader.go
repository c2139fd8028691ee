package runcheck

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// verdicts.HistoryResult.WhyUntested says whether a history could have caught an old leader. This file adds what only a run
// knows: how far a read has to get in its system, and whether its clients were meant to ask a leader at all.

// leavesNodeRunning has the traits of the faults after which an old leader may still answer.
const leavesNodeRunning = histories.Cuts | histories.Pauses

// pathsOutOfReach returns the read paths of a run whose reads did not get far enough at any old leader:
//
//	2.0 s  n1 is cut off
//	6.2 s  n1 resigns
//	6.5 s  n2 acknowledges its first write
//	6.6 s  n1 refuses a read
//
// In most systems that is a test, and n1 has passed it by resigning in time. But in a system that resigns by chance, n1
// might as well have led until 8 s, and the history says nothing about what it would have answered. So each path needs a
// read while the old leader still has its role. If the path is known to be stale then, the node must also have answered.
// Otherwise something else kept it from that, such as a pending write in ZooKeeper 3.5.
func pathsOutOfReach(info *runs.Info, h *histories.History, t *verdicts.Tested) (paths []string) {
	system := known.BySystem[info.System]
	if !system.ResignsByChance || !isOfObjects(info.Model) {
		return nil
	}
	for _, path := range h.Paths {
		asksServer := path != "" && !slices.Contains(system.ClientCachePaths, path)
		needsAnswer := slices.Contains(system.StaleLeaderPaths, path)
		reach := t.ReachByPath[path]
		isFarEnough := reach == verdicts.ReachAnswered || (reach == verdicts.ReachAsked && !needsAnswer)
		if asksServer && isPathUnderTest(info, path) && !isFarEnough {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}

// isPathUnderTest reports whether --read includes a path. A history may have others, for example for its final reads.
func isPathUnderTest(info *runs.Info, path string) bool {
	chosen := strings.Split(strings.ReplaceAll(info.Settings["read"], " ", ""), ",")
	return chosen[0] == "" || slices.Contains(chosen, "all") || slices.Contains(chosen, path)
}

// isOfObjects reports whether a model is about objects such as registers. An unknown model is taken to be.
func isOfObjects(name string) bool {
	model, _ := checker.ParseModel(name)
	return model.Subject() == verdicts.OfObjects
}

// whyOldLeaderUntested is v.WhyUntested for a run that set out to catch an old leader with the faults that isAimed accepts.
// It returns "" if no seed and no length of the run could do that. This is so for transactions and messages, whose checks
// have no rule for reads at an old leader, and for clients that never read from a leader.
func whyOldLeaderUntested(h *histories.History, v *verdicts.Verdict, isAimed func(histories.FaultSpan) bool) string {
	model, _ := checker.ParseModel(v.Model)
	canCatchOldLeader := v.Election != nil || (isOfObjects(v.Model) && readsAtLeaders(h, model, isAimed))
	if !canCatchOldLeader {
		return ""
	}
	return v.WhyUntested()
}

// brokerPaths are the paths on which Kafka's clients ask a broker who leads. A controller that is also a broker
// answers there as any other broker does.
var brokerPaths = []string{string(protocol.ReadBroker), string(protocol.ReadRole)}

// readsAtLeaders reports whether a client read from a leader during a fault that was to depose it, or in the pause
// before. None does if the run reads only from replicas, or if leaders serve no clients, as KRaft's controllers do not.
func readsAtLeaders(h *histories.History, model checker.Model, isAimed func(histories.FaultSpan) bool) bool {
	asksLeader := func(op *histories.Operation, leaders []string) bool {
		asksBroker := model == checker.Leadership && slices.Contains(brokerPaths, h.Paths[op.Path])
		return op.F == histories.Read && !asksBroker && slices.Contains(leaders, h.Nodes[op.Node])
	}
	rest := h.Operations // in the order of their invocations
	for _, f := range h.FaultSpans() {
		if !isAimed(f) {
			continue
		}
		for ; len(rest) > 0 && rest[0].Invoked < f.Stop; rest = rest[1:] {
			if asksLeader(&rest[0], f.Targets) {
				return true
			}
		}
	}
	return false
}
