package forensics

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

type concernCase struct {
	name string
	logs []*log
	// want is the most serious concern, or "" for none.
	want Concern
}

func expectConcerns(t *testing.T, cases []concernCase) {
	t.Helper()
	for _, c := range cases {
		r := judge(t, c.logs...)
		var got Concern
		if i := slices.IndexFunc(Concerns(), func(c Concern) bool { return r.FirstWith(c) != nil }); i >= 0 {
			got = Concerns()[i]
		}
		if got != c.want {
			t.Errorf("%s: concern %q, want %q\n%v", c.name, got, c.want, r.Findings)
		}
		if got != "" && r.DefaultAnswer() != got.Answer() {
			t.Errorf("%s: the answer is %s", c.name, r.DefaultAnswer())
		}
	}
}

func TestOnlyABriefDeposedLeaderPasses(t *testing.T) {
	const shrinks = "[Partition t-0 broker=1] Shrinking ISR from 1,2 to 1. Leader: (highWatermark: 120, endOffset: 400)."
	successor := timeline("b2", followerFrom(2, 1, 3, 100), "10m|"+leaderFrom(2, 4, 120))
	with := func(messages ...string) []*log {
		return []*log{timeline("b1", append([]string{leaderFrom(1, 3, 100)}, messages...)...), successor}
	}
	stepsDown := func(at string, before ...string) []*log {
		return with(append(before, at+"|"+followerFrom(1, 2, 4, 190), at+"|"+truncates(1, 120))...)
	}
	expectConcerns(t, []concernCase{
		{"it steps down after 44 s", stepsDown("10m44s"), ""},
		{"it steps down after 45 s", stepsDown("10m45s"), PossibleLoss},
		{"nothing shows for how long it led", stepsDown("20m", "19m58s|"+noHeartbeats)[:1], PossibleLoss},
		{"it steps down late, and drops nothing", with("20m|" + followerFrom(1, 2, 4, 120)), ""},
		{"it crashed", stepsDown("20m", "19m|"+restarts), ""},
		{"it still leads after 44 s", with("10m44s|" + shrinks), ""},
		{"it still leads after 45 s", with("10m45s|" + shrinks), LastingLag},
		{"its lines go on without a new role", with("10m20s|"+shrinks, "20m|other"), SuspectedLastingLag},
		{"its lines end before the change", with("9m|other"), ""},
	})
}

func TestLagMustEnd(t *testing.T) {
	leaders := timeline("b1", leaderFrom(1, 3, 100), "10m|"+leaderFrom(1, 4, 120))
	follower := func(messages ...string) []*log {
		return []*log{leaders, timeline("b3", append([]string{followerFrom(3, 1, 3, 100)}, messages...)...)}
	}
	unknown := fetcher(3, 1, "Retrying leaderEpoch request for partition t-0 as the leader reported an error: UNKNOWN_LEADER_EPOCH")
	fenced := fetcher(3, 1, "Partition t-0 has an older epoch (3) than the current leader. Will await the new LeaderAndIsr state before resuming fetching.")
	refused := one("0s|"+unknown, "30s|"+unknown, "1m|"+unknown)
	const outdated = "[Partition t-0 broker=1] Cached zkVersion 5 not equal to that in zookeeper, skip updating ISR"
	expectConcerns(t, []concernCase{
		{"a follower is behind for 44 s", follower("10m44s|other"), ""},
		{"a follower is behind for 45 s", follower("10m45s|other"), SuspectedLastingLag},
		{"it catches up after an hour", follower("70m|" + followerFrom(3, 1, 4, 120)), ""},
		{"it has restarted", follower("11m|"+restarts, "20m|other"), ""},
		{"it is fenced until the end", one(fenced, "5m|other"), SuspectedLastingLag},
		{"it is fenced until its next role", one(fenced, "5m|"+fetcherAdded(3, 1, 4, 0)), ""},
		{"a leader refuses fetches until the end", refused, SuspectedLastingLag},
		{"the refusals stop", one("0s|"+unknown, "30s|"+unknown, "1m|"+unknown, "5m|other"), ""},
		{"the leader then takes its role", append(refused, timeline("b1", "1m1s|"+leaderFrom(1, 4, 0))), ""},
		{"a leader cannot change the ISR for a minute", one("0s|"+outdated, "1m|"+outdated), SuspectedLastingLag},
		{"it then gets a new role", one("0s|"+outdated, "1m|"+outdated, "2m|"+followerFrom(1, 2, 4, 0)), ""},
	})
}

func TestAChangeMustReachTheBrokers(t *testing.T) {
	inZooKeeper := func(leader int) *log {
		return &log{"zookeeper", []string{"get /brokers/topics/t/partitions/0/state", stateData(leader, 4, "1,2")}}
	}
	logs := []*log{timeline("b1", leaderFrom(1, 3, 100)), timeline("b2", followerFrom(2, 1, 3, 100))}
	moved := strings.NewReplacer(`"pay"`, `"t"`, "leader 1", "leader 2").Replace(kcatAnswer(1, payOnBroker))
	expectConcerns(t, []concernCase{
		{"no log has it", append(slices.Clone(logs), inZooKeeper(2)), SuspectedLastingLag},
		{"a broker's later answer has it", slices.Concat(logs, texts(moved), []*log{inZooKeeper(2)}), ""},
		{"the last replica has stopped", append(slices.Clone(logs), inZooKeeper(-1)), ""},
	})
}

func TestManyFindingsHideNoConcern(t *testing.T) {
	findings := slices.Repeat([]Finding{{Kind: Deposed, Concern: LastingLag}}, 2*MaxFindings)
	a := newAnalysis(nil)
	a.findings = append(findings, Finding{Kind: Deposed, Concern: PossibleLoss})
	if r := a.finish(); r.FirstWith(PossibleLoss) == nil || len(r.Findings) != MaxFindings {
		t.Errorf("the possible loss is not among the %d findings", len(r.Findings))
	}
}

func TestRecordedClustersPassUnlessAFaultLasts(t *testing.T) {
	for _, kafka := range recordedKafkas {
		for _, numbers := range []string{"2", "1-4", "1-5", "3-5"} {
			name := fmt.Sprint(kafka, ", phases ", numbers)
			expectConcerns(t, []concernCase{{name, recordedRun(t, kafka, phases(numbers)), ""}})
		}
		if r := judge(t, recordedRun(t, kafka, phases("1-8"))...); r.DefaultAnswer() != verdicts.Holds {
			t.Errorf("%s: a broker that was cut off and came back gives %s: %v", kafka, r.DefaultAnswer(), r.Findings)
		}
	}
}
