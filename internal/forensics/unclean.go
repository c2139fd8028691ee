package forensics

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// uncleanElections reports the leaders that were elected from outside the ISR. Several nodes tell of one election, and
// only some lines have its epoch. So the others count only if no better line has that leader of that partition.
func (a *analysis) uncleanElections(facts, logged []kafkalogs.Fact) {
	elections := append(a.electionsOutsideISR(facts), logged...)
	slices.SortStableFunc(elections, func(x, y kafkalogs.Fact) int { return cmp.Compare(y.State.LeaderEpoch, x.State.LeaderEpoch) })
	told := map[replicaEpoch]bool{}
	for _, f := range elections {
		winner := replica{f.State.Leader, f.Partition}
		if told[replicaEpoch{winner, f.State.LeaderEpoch}] {
			continue
		}
		told[replicaEpoch{winner, f.State.LeaderEpoch}] = true
		told[replicaEpoch{winner, kafkalogs.Unknown}] = true
		witness := "the former leader"
		if len(f.To) > 0 {
			witness = nodeName(f.To[0])
		}
		summary := fmt.Sprintf("%s took over %s in an unclean election, so committed records may be lost", nodeName(winner.broker), f.Partition)
		found := newFinding(UncleanElection, f.Partition, summary, &f).
			withDetails(". It was not in the ISR. Once %s is back, its server.log and state-change.log show what it had to truncate", witness)
		found.Concern = PossibleLoss
		a.findings = append(a.findings, found)
	}
}

// loggedUncleanElections returns the lines that say so. A topic id is replaced by the name that other lines give it.
func loggedUncleanElections(facts []kafkalogs.Fact) (found []kafkalogs.Fact) {
	topics := map[string]string{}
	for i := range facts {
		if f := &facts[i]; f.Kind == logfact.UncleanElection {
			found = append(found, *f)
		} else if f.TopicID != "" && topics[f.TopicID] == "" {
			topics[f.TopicID] = f.Partition[:max(0, strings.LastIndexByte(f.Partition, '-'))]
		}
	}
	for i, f := range found {
		if number, byID := strings.CutPrefix(f.Partition, f.TopicID+"-"); byID && topics[f.TopicID] != "" {
			found[i].Partition = topics[f.TopicID] + "-" + number
		}
	}
	return found
}

// electionsOutsideISR finds unclean elections in the decisions of a controller with ZooKeeper, which does not call them so. The
// ISR just before is known from the previous version of the state, or from an epoch without a leader, in which it cannot grow.
func (a *analysis) electionsOutsideISR(facts []kafkalogs.Fact) (found []kafkalogs.Fact) {
	byVersion := map[epochOf][]int32{}
	leaderless := map[epochOf][]int32{}
	for i := range facts {
		switch f := &facts[i]; {
		case len(f.State.ISR) == 0:
		case f.State.Leader == kafkalogs.NoLeader:
			leaderless[epochOf{f.Partition, f.State.LeaderEpoch}] = f.State.ISR
		case f.State.PartitionEpoch >= 0:
			byVersion[epochOf{f.Partition, f.State.PartitionEpoch}] = f.State.ISR
		}
	}
	for i := range facts {
		f := &facts[i]
		if f.Kind != kafkalogs.Decided || f.Offset >= 0 || a.anew[f.Partition] || !slices.Equal(f.State.ISR, []int32{f.State.Leader}) {
			continue
		}
		before := slices.Concat(byVersion[epochOf{f.Partition, f.State.PartitionEpoch - 1}], leaderless[epochOf{f.Partition, f.State.LeaderEpoch - 1}])
		if len(before) > 0 && !slices.Contains(before, f.State.Leader) {
			found = append(found, *f)
			found[len(found)-1].To = before
		}
	}
	return found
}
