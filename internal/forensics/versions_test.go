package forensics

import (
	"strings"
	"testing"
)

// cutOffLeaders has the partition that broker 2 led in the recording of each version, and what the unclean elections
// at its end lost. In 0.8.2.2 the new leader had overtaken the old one's offsets, so nothing was truncated.
var cutOffLeaders = map[string]struct {
	partition     string
	unclean, lost int
}{
	"0.8.0": {"orders-2", 3, 3}, "0.8.2.2": {"orders-1", 3, 0}, "2.0.1": {"orders-0", 3, 3}, "2.4.1": {"orders-1", 3, 3},
	"2.8.2": {"orders-0", 3, 3}, "3.5.2": {"orders-1", 0, 0}, "4.4.0": {"orders-1", 3, 3},
}

func TestACutOffLeaderInEachVersion(t *testing.T) {
	for version, truth := range cutOffLeaders {
		of := func(numbers string) *Report { return judge(t, recordedRun(t, "kafka-"+version, phases(numbers))...) }
		for numbers, want := range map[string]string{
			"1": "one-order: one order of changes", "4": "one-order: one order of changes",
			"12":  "ordered-lag: by its last lines, broker 2 still leads " + truth.partition,
			"1-3": "ordered-lag: broker 2 was a deposed leader of " + truth.partition,
		} {
			if r := of(numbers); !strings.HasPrefix(r.Verdict+": "+r.Summary, want) || (numbers != "12" && r.Counts[Behind] > 0) {
				t.Errorf("%s, phases %s: %s: %s, want %s", version, numbers, r.Verdict, r.Reason, want)
			}
		}
		if r := of("1-5"); r.Counts[UncleanElection] != truth.unclean || r.Counts[LostRecords] != truth.lost || r.Divergences() != truth.lost || r.Counts[Deposed] != 1 {
			t.Errorf("%s: %v", version, r.Counts)
		}
	}
}

func TestIncompleteLogsOfEachVersionAccuseOnlyTheCutOffLeader(t *testing.T) {
	for version := range cutOffLeaders {
		for cut, logs := range cuts(recordedRun(t, "kafka-"+version, phases("1-4")), "orders-0|orders,0", "eader", "poch", "Fetcher", "starts at|runcat") {
			for _, f := range judge(t, logs...).Findings {
				if f.Kind.Divergence() || f.Kind == UncleanElection || (f.Kind == Deposed && f.node != "broker 2") || (f.Kind == Behind && f.successor != "") {
					t.Errorf("%s, %s: %s", version, cut, f.Text)
				}
			}
		}
	}
}
