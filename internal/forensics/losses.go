package forensics

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// describeCommittedLoss describes committed records that are gone. One line has a broker's high watermark, and the other the lower
// offset at which the log then ended. They may be the same line.
func describeCommittedLoss(broker int32, committed, end *kafkalogs.Fact, how string) recordsGone {
	n := committed.HighWatermark - end.LogOffset
	brief := fmt.Sprintf("%s lost %s", end.Partition, english.Count(int(n), "committed record"))
	f := newFinding(LostRecords, end.Partition, brief, slices.Compact([]*kafkalogs.Fact{committed, end})...)
	f = f.withDetails(": %s. An unclean election can do that, and so can a leader that lost data on its disk", how)
	f.Records = n
	if broker != kafkalogs.Unknown {
		f.node = nodeName(broker)
	}
	return recordsGone{f, end.LogOffset}
}

// lossesWithoutTruncation returns the losses of committed records that are shown by lines other than
// truncations. It leaves out the losses in told, which were already reported.
func lossesWithoutTruncation(facts []kafkalogs.Fact, leaders leaderLines, told []recordsGone) []recordsGone {
	var found []recordsGone
	for i := range facts {
		if f := &facts[i]; f.Kind == logfact.TruncationRefused {
			found = append(found, refusedTruncation(f))
		}
	}
	for _, partition := range slices.Sorted(maps.Keys(leaders)) {
		found = append(found, leadersBelowWatermark(leaders[partition])...)
	}
	seen := placesOf(told)
	return slices.DeleteFunc(found, func(g recordsGone) bool {
		place := recordPlace{g.Partition, g.from}
		again := seen[place]
		seen[place] = true
		return again
	})
}

func placesOf(all []recordsGone) map[recordPlace]bool {
	places := map[recordPlace]bool{}
	for _, g := range all {
		places[recordPlace{g.Partition, g.from}] = true
	}
	return places
}

// recordPlace is an offset in a partition.
type recordPlace struct {
	partition string
	offset    int64
}

func refusedTruncation(f *kafkalogs.Fact) recordsGone {
	g := describeCommittedLoss(f.Node, f, f, "")
	g.Summary = fmt.Sprintf("leader %s of %s lacks %s that %s has", id(f.State.Leader), f.Partition, formatRecordCount(g.Records), nodeName(f.Node))
	g.Text = fmt.Sprintf("%s, from offset %d. That broker exited rather than truncate them, so save its log before you allow that", g.Summary, f.LogOffset)
	return g
}

// leadersBelowWatermark finds the leaders of a partition that began with less than an earlier one had committed. The
// lines are in the order of their epochs. Only a topic id rules out that the topic was created again.
func leadersBelowWatermark(lines []*kafkalogs.Fact) (found []recordsGone) {
	last := map[string]*kafkalogs.Fact{} // by topic id
	for _, f := range lines {
		if f.Kind != kafkalogs.Role || f.Node != f.State.Leader || f.TopicID == "" || f.LogOffset < 0 {
			continue
		}
		if was := last[f.TopicID]; was != nil && was.State.LeaderEpoch < f.State.LeaderEpoch && was.HighWatermark > f.LogOffset {
			how := fmt.Sprintf("%s began epoch %d at offset %d, although the high watermark had reached %d or more", nodeName(f.Node), f.State.LeaderEpoch, f.LogOffset, was.HighWatermark)
			found = append(found, describeCommittedLoss(was.Node, was, f, how))
		}
		last[f.TopicID] = f
	}
	return found
}
