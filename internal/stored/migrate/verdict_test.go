package migrate

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// parseFormat1 returns the verdict of format 1 that has some fields.
func parseFormat1(t *testing.T, fields string) *verdicts.Verdict {
	t.Helper()
	v, err := ParseVerdict([]byte(`{"format":1,`+fields+`}`), "verdict.json")
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestOtherFilesAreRefusedByName(t *testing.T) {
	for text, want := range map[string]string{
		fmt.Sprintf(`{"format":%d}`, verdicts.Format+1):              "or lower",
		fmt.Sprintf(`{"format":%d,"reads":"many"}`, verdicts.Format): "reads",
		`{"format":1,"reads":"many"}`:                                "reads",
		`{"format":1,"paths":{"get":7}}`:                             "paths",
		`{"format":"one"}`:                                           "other JSON",
		`{}`:                                                         "other JSON",
		`null`:                                                       "other JSON",
		`[]`:                                                         "array",
		`{"format":1`:                                                "unexpected end",
	} {
		_, err := ParseVerdict([]byte(text), "verdict.json")
		if err == nil || !strings.HasPrefix(err.Error(), "verdict.json: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got the error %v, want one with %q", text, err, want)
		}
	}
}

func TestTheDoubtOfARunReachesEveryResult(t *testing.T) {
	const failed = "the run failed: no disk"
	undecided := `"holds":"undecided","reason":"` + failed + `"`
	v := parseFormat1(t, undecided+`,"warnings":["`+failed+`"],"paths":{"get":{`+undecided+`}},"with_log":{"holds":"undecided","judgement":{`+undecided+`}}`)
	want := []verdicts.Note{{Code: verdicts.CodeRunFailed, Text: failed}}
	for name, got := range map[string][]verdicts.Note{
		"the warnings": v.Notes, "the doubts": v.WhyUndecided(), "the path": v.Paths["get"].WhyUndecided(), "the log": v.WithLog.Judgement.WhyUndecided(),
	} {
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestAReasonIsSplitFromItsCountOfLosses(t *testing.T) {
	const lost = "1 of 2 acknowledged writes is lost; "
	for _, c := range []struct{ class, answer, reason, want string }{
		{"divergent", "violated", lost + "a read went back.", "a read went back"},
		{"undecided", "violated", lost + "stale; whether that is lag or divergence is not decided", "stale"},
		{"undecided", "holds", lost + "not linearizable; the rest is open", "the rest is open"},
		{"undecided", "undecided", lost + "not linearizable; the rest is open", "not linearizable; the rest is open"},
	} {
		v := parseFormat1(t, fmt.Sprintf(`"verdict":%q,"holds":%q,"reason":%q,"lost":{"writes":1,"acknowledged":2}`, c.class, c.answer, c.reason))
		if v.ReasonBesidesLoss != c.want || v.Reason != c.reason {
			t.Errorf("%+v: got %q and %q", c, v.Reason, v.ReasonBesidesLoss)
		}
	}
}

// A condition must not pass only because an early verdict lacks the field that would have failed it.
func TestWhatAVerdictLacksDoesNotMakeAConditionHold(t *testing.T) {
	const withLeaders = `"levels":{"linearizable":"violated"},"longest_outage":{},"leaders":[{"node":"a","from_ms":0},{"node":"b","from_ms":9}],`
	const failover = `"failovers":[{"old":"a","new":"b","overlap_ms":5,"last_answer_ms":20}]`
	for _, c := range []struct {
		name, fields string
		about        verdicts.About
		want         verdicts.Answer
	}{
		{"only lag", withLeaders + failover + `,"measured":true,"episodes":[{"node":"c"}]`, verdicts.AboutStaleLeader, verdicts.Holds},
		{"a deposed leader", withLeaders + failover + `,"measured":true,"episodes":[{"node":"a","deposed_leader":true}]`, verdicts.AboutStaleLeader, verdicts.Violated},
		{"unmeasured reads", withLeaders + failover, verdicts.AboutStaleLeader, verdicts.Undecided},
		{"omitted episodes", withLeaders + failover + `,"measured":true,"more_episodes":1,"episodes":[{"node":"c","contradictory_reads":1}]`, verdicts.AboutStaleLeader, verdicts.Undecided},
		{"a short overlap", withLeaders + failover, verdicts.AboutOverlap, verdicts.Holds},
		{"an overlap until the heal", withLeaders + `"failovers":[{"old":"a","new":"b","overlap_ms":5,"until_healed":true}]`, verdicts.AboutOverlap, verdicts.Undecided},
		{"counted tests", `"election":{"changes":1,"tests":1,"tenures":[{}]}`, verdicts.AboutUntested, verdicts.Holds},
		{"uncounted tests", `"election":{"changes":1,"tenures":[{}]}`, verdicts.AboutUntested, verdicts.Undecided},
		{"an election that was cut short", `"election":{"takeovers":[{"overlapped":true,"overlap_ms":5,"cut_short":true}]}`, verdicts.AboutOverlap, verdicts.Undecided},
	} {
		if got, why, _ := parseFormat1(t, c.fields).JudgeLeaders(c.about, time.Second); got != c.want {
			t.Errorf("%s: %s is %s (%s), want %s", c.name, c.about, got, why, c.want)
		}
	}
}

func TestAnUpgradeKeepsLargeNumbersExact(t *testing.T) {
	const zxid = 1<<62 + 1
	v := parseFormat1(t, fmt.Sprintf(`"paths":{"get":{"anomalies":[{"witness":[{"version":%d}]}]}}`, int64(zxid)))
	if got := *v.Paths["get"].Anomalies[0].Witness[0].Version; got != zxid {
		t.Errorf("got the version %d, want %d", got, int64(zxid))
	}
}

func TestTheDoubtsOfFormat2StillWithholdAPass(t *testing.T) {
	for name, fields := range map[string]string{
		"an undecided run": `"holds":"undecided","doubts":[{"code":"moment-missed","text":"missed"}]`,
		"a failure":        `"holds":"violated"`,
	} {
		v, err := ParseVerdict([]byte(`{"format":2,"levels":{"none":"undecided"},`+fields+`}`), name)
		if err != nil || !v.IsInDoubt() {
			t.Errorf("%s: got %+v, %v, want a doubt", name, v, err)
		}
	}
	v, err := ParseVerdict([]byte(`{"format":2,"levels":{"none":"holds"},"holds":"holds","silent_paths":["a"],"hardly_tried_paths":["b"]}`), "a pass")
	if err != nil || v.IsInDoubt() || !reflect.DeepEqual(v.SilentPaths, []string{"a", "b"}) {
		t.Errorf("got %+v, %v, want two silent paths and no doubt", v, err)
	}
}
