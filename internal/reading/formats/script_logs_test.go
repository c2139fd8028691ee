package formats

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func mustRead(t *testing.T, o convert.Options, texts ...string) Result {
	t.Helper()
	got, err := read(o, texts...)
	if err != nil {
		t.Fatalf("%v\n%s", err, texts)
	}
	return got
}

func TestUsualNamesForTheNode(t *testing.T) {
	for _, name := range []string{"server", "replica", "broker", "instance", "endpoint", "served_by", "nodeId"} {
		for _, text := range []string{
			"client,op,value,start,end,NAME\n0,write,1,0,1,a\n0,read,1,2,3,b\n0,read,1,4,5,a\n",
			operations(`"op":"write","value":1,"NAME":"a"`, `"op":"read","value":1,"NAME":"b"`, `"op":"read","value":1,"NAME":"a"`),
			lines(`"process":"cluster","type":"info","f":"leads","node":"a"`,
				`"process":0,"type":"invoke","f":"write","value":1,"NAME":"a"`, `"process":0,"type":"ok","f":"write","NAME":"a"`,
				`"process":0,"type":"invoke","f":"read"`, `"process":0,"type":"ok","f":"read","value":1,"NAME":"b"`),
			`{:process 0, :type :invoke, :f :write, :value 1, :NAME "a"} {:process 0, :type :ok, :f :write, :value 1, :NAME "a"}
			 {:process 0, :type :invoke, :f :read, :NAME "b"} {:process 0, :type :ok, :f :read, :value 1}`,
		} {
			text = strings.ReplaceAll(text, "NAME", name)
			if h := mustRead(t, convert.Options{}, text).History; !slices.Equal(h.Nodes, []string{"", "a", "b"}) {
				t.Errorf("got the nodes %q of\n%s", h.Nodes, text)
			}
		}
	}
}

func TestValuesThatNameNoNode(t *testing.T) {
	for _, field := range []string{`"replica":true`, `"endpoint":"/kv/a"`, `"server":{"up":1}`, `"host":"laptop"`} {
		if h := mustRead(t, convert.Options{}, operations(`"op":"write","value":1,`+field, `"op":"read","value":1,`+field)).History; len(h.Nodes) > 1 {
			t.Errorf("%s: got the nodes %q", field, h.Nodes)
		}
	}
}

func TestTimesWithDurations(t *testing.T) {
	for _, test := range []struct{ names, first, second string }{
		{"start_ms,latency_ms", "0,12", "100,12"},
		{"start,duration", "0,12", "100,12"},
		{"start,elapsed", "0.0,0.012", "0.1,0.012"},
		{"start_s,took_us", "0.0,12000", "0.1,12000"},
		{"end_ms,took", "12,12ms", "112,12 ms"},
		{"started_at,latency", "2026-03-02T10:00:00.000Z,12", "2026-03-02T10:00:00.100Z,12"},
		{"finished_at,duration", "2026-03-02T10:00:00.012Z,0:00:00.012000", "2026-03-02T10:00:00.112Z,0 days 00:00:00.012000"},
		{"start,elapsed", "1772445600.000,.012", "1772445600.100,.012"},
		{"start,duration", "1772445600000,12000000", "1772445600100,12000000"},
	} {
		ops := mustRead(t, convert.Options{}, "client,op,value,"+test.names+"\n0,write,1,"+test.first+"\n0,read,1,"+test.second+"\n").History.Operations
		took := time.Duration(ops[0].Return - ops[0].Call).Round(time.Microsecond)
		pause := time.Duration(ops[1].Call - ops[0].Call).Round(time.Microsecond)
		if took != 12*time.Millisecond || pause != 100*time.Millisecond {
			t.Errorf("%+v: took %v, and the next began after %v", test, took, pause)
		}
	}
}

func TestOpenTimingsAreReadings(t *testing.T) {
	const unit = "client,op,value,start_ms,latency\n0,write,1,0,40\n0,write,2,100,40\n1,read,1,%d,40\n"
	const side = "client,op,value,ts_ms,latency_ms\n0,write,1,100,10\n0,write,2,200,50\n1,read,1,230,5\n"
	const rounded = "client,op,value,start_ms,latency_ms\n0,write,1,0,0\n0,write,2,100,0\n1,read,1,101,0\n"
	for _, test := range []struct {
		text    string
		options convert.Options
		want    Answer
	}{
		{fmt.Sprintf(unit, 120), convert.Options{}, "REFUSED"},
		{fmt.Sprintf(unit, 120), convert.Options{Settings: plan.Settings{Mapping: mapping.Mapping{DurationUnit: "ms"}}}, passes},
		{fmt.Sprintf(unit, 120), convert.Options{Settings: plan.Settings{Mapping: mapping.Mapping{DurationUnit: "us"}}}, fails},
		{fmt.Sprintf(unit, 300), convert.Options{}, fails},
		{side, convert.Options{}, "REFUSED"},
		{side, convert.Options{Settings: plan.Settings{Mapping: mapping.Mapping{Fields: map[string]string{"call": "ts_ms"}}}}, passes},
		{side, convert.Options{Settings: plan.Settings{Mapping: mapping.Mapping{Fields: map[string]string{"return": "ts_ms"}}}}, fails},
		{side + "0,read,2,210,5\n", convert.Options{}, fails}, // client 0 would overlap itself if ts_ms were the start
		{rounded, convert.Options{}, "REFUSED"},
		{rounded, convert.Options{Settings: plan.Settings{ClockError: time.Nanosecond}}, fails},
		{strings.ReplaceAll(rounded, "latency_ms", "spent_ms"), convert.Options{Settings: plan.Settings{ClockError: time.Millisecond, Mapping: mapping.Mapping{Fields: map[string]string{"duration": "spent_ms"}}}}, passes},
	} {
		if got := answer(t, test.options, test.text); got != test.want {
			t.Errorf("got %s, want %s with %s for\n%s", got, test.want, test.options.FormatFlags(), test.text)
		}
	}
}

func TestCoarseTimesKeepTheOrderOfAClient(t *testing.T) {
	const text = "client,op,value,start,latency_ms\n0,write,1,1772445600,30\n0,write,2,1772445600,20\n0,read,%d,1772445600,10\n"
	if answer(t, convert.Options{}, fmt.Sprintf(text, 2)) != passes || answer(t, convert.Options{}, fmt.Sprintf(text, 1)) != fails {
		t.Error("the rows of one second were not taken in their order")
	}
}

// roleLog returns a log for steps such as "a leader write x 1", one each second. A step may end with a status and
// a term, and "-" is an empty cell.
func roleLog(steps string) string {
	text := "client,start_ms,end_ms,server,role,op,key,value,status,term\n"
	for i, step := range strings.Split(steps, "; ") {
		cells := strings.Fields(step)
		cells = append(cells, []string{"ok", "-"}[len(cells)-5:]...)
		text += fmt.Sprintf("%d,%d,%d,%s\n", i, 1000*i, 1000*i+10, strings.ReplaceAll(strings.Join(cells, ","), "-", ""))
	}
	return text
}

// judgeLeaders returns the answers about stale leaders, and about an overlap of at most 100 ms.
func judgeLeaders(t *testing.T, h *histories.History) (staleLeader, overlap verdicts.Answer) {
	t.Helper()
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	staleLeader, _, _ = v.JudgeLeaders(verdicts.AboutStaleLeader, 0)
	overlap, _, _ = v.JudgeLeaders(verdicts.AboutOverlap, 100*time.Millisecond)
	return staleLeader, overlap
}

func TestRolesOnAnswers(t *testing.T) {
	const failover = "a leader write x 1; b follower read x 1; b leader write x 2; "
	const partitions = "a leader write x 1; b leader write y 1; a leader write x 2; b leader write y 2; "
	const holds, violated, open = verdicts.Holds, verdicts.Violated, verdicts.Undecided
	for name, test := range map[string]struct {
		steps                string
		staleLeader, overlap verdicts.Answer // overlap is not compared if it is empty
	}{
		"old leader":                {failover + "a leader read x 1", violated, violated},
		"old leader follows":        {failover + "a follower read x 1", holds, holds},
		"follows, then leads":       {failover + "a follower read x 1; a leader read x 1; b leader read x 2", violated, violated},
		"old leader writes":         {failover + "a leader write y 1; b leader write y 2; a leader read x 1", violated, violated},
		"follower lags":             {failover + "c follower read x 1", holds, holds},
		"no role":                   {failover + "a - read x 1; a follower read x 2", open, ""},
		"no role between leading":   {failover + "a - read x 1; a leader read x 1", violated, violated},
		"no role after following":   {failover + "a follower read x 2; b leader write x 3; a - read x 2", holds, ""},
		"writes without role":       {"a - write x 1; b - write x 2; b leader read x 2; a leader read x 1", violated, violated},
		"timeout as leader":         {failover + "a leader read x - timeout; a follower read x 1", holds, ""},
		"failure as leader":         {failover + "a leader write x 3 fail; a follower read x 1", holds, ""},
		"refusal as follower":       {failover + "a follower write x 3 fail; a - read x 1", holds, ""},
		"new leader lost a write":   {"a leader write x 1; b follower read x 1; a leader write x 2; b leader read x 1", holds, ""},
		"order of leaders unknown":  {"b leader write x 2; a leader read x -; b leader read x 2", open, ""},
		"terms give the order":      {"b leader write x 2 ok 2; a leader read x - ok 1; b leader read x 2 ok 2", violated, ""},
		"elected again":             {failover + "a leader read x 2; a leader write x 3; b follower read x 2", holds, holds},
		"second old leader":         {failover + "a leader read x 2; a leader write x 3; b leader read x 2", violated, violated},
		"elected again, by terms":   {"a leader write x 1 ok 1; b leader write x 2 ok 2; a leader read x 1 ok 3", holds, ""},
		"elected again, and writes": {failover + "a leader write x 3; b follower read x 2", holds, holds},
		"writes, then second old":   {failover + "a leader write x 3; b leader read x 2", open, violated},
		"last write at old leader":  {failover + "a leader write x 3; a leader read x 3", holds, open},
		"only writes alternate":     {failover + "a leader write x 3; b leader write x 4; a leader write x 5", holds, open},
		"partitions":                {partitions + "a follower read y 1; b follower read x 1; a leader read x 2; b leader read y 2", holds, holds},
		"a partition moves":         {partitions + "b leader write x 3; a follower read x 2; b leader read y 2", holds, holds},
		"partitions swap leaders":   {partitions + "b leader write x 3; a leader write y 3; b leader read x 3; a leader read y 3", holds, holds},
		"old leader of partition":   {partitions + "c leader write x 3; b leader read y 2; a leader read x 2", violated, violated},
	} {
		staleLeader, overlap := judgeLeaders(t, mustRead(t, convert.Options{}, roleLog(test.steps)).History)
		if staleLeader != test.staleLeader || (test.overlap != "" && overlap != test.overlap) {
			t.Errorf("%s: got %s for stale leaders and %s for the overlap, want %s and %s", name, staleLeader, overlap, test.staleLeader, test.overlap)
		}
	}
}

func TestWaysToWriteARole(t *testing.T) {
	for _, way := range [][3]string{
		{`"role":"primary"`, `"role":"primary"`, `"role":"replica"`},
		{`"state":"StateLeader"`, `"state":"StateLeader"`, `"state":"StateFollower"`},
		{`"is_leader":true`, `"is_leader":true`, `"is_leader":false`},
		{`"leader":1`, `"leader":1`, `"leader":0`},
		{`"in_recovery":"f"`, `"in_recovery":"f"`, `"in_recovery":"t"`},
		{`"leader":"a"`, `"leader":"b"`, `"leader":"b"`},
	} {
		for last, want := range map[string]verdicts.Answer{way[0]: verdicts.Violated, way[2]: verdicts.Holds} {
			oneRecord := operations(`"op":"write","value":1,"server":"a",`+way[0], `"op":"write","value":2,"server":"b",`+way[1], `"op":"read","value":1,"server":"a",`+last)
			twoRecords := lines(`"process":0,"type":"invoke","f":"write","value":1,"node":"a"`, `"process":0,"type":"ok","f":"write",`+way[0],
				`"process":0,"type":"invoke","f":"write","value":2,"node":"b"`, `"process":0,"type":"ok","f":"write",`+way[1],
				`"process":0,"type":"invoke","f":"read","node":"a"`, `"process":0,"type":"ok","f":"read","value":1,`+last)
			for _, text := range []string{oneRecord, twoRecords} {
				if got, _ := judgeLeaders(t, mustRead(t, convert.Options{}, text).History); got != want {
					t.Errorf("got %s, want %s for\n%s", got, want, text)
				}
			}
			if got, _ := judgeLeaders(t, mustRead(t, convert.Options{Settings: plan.Settings{ClockError: 2}}, oneRecord).History); got != want {
				t.Errorf("got %s with a clock error, want %s for\n%s", got, want, oneRecord)
			}
		}
	}
}

func TestFollowingTheAdviceOnRoles(t *testing.T) {
	const table = "client;op;value;start_ms;end_ms\n0;write;1;0;5\n"
	advice := mustRead(t, convert.Options{}, table).RoleAdvice
	const header, row = "client;op;value;start_ms;end_ms;node;role", "0;write;1;0;5;n1;leader"
	if !strings.HasSuffix(advice, "node=n1 role=leader") {
		t.Errorf("got the advice %q", advice)
	}
	followed := header + "\n" + row + "\n0;write;2;10;15;n2;leader\n0;read;1;20;25;n1;leader\n"
	if got, _ := judgeLeaders(t, mustRead(t, convert.Options{}, followed).History); got != verdicts.Violated {
		t.Errorf("got %s after following the advice", got)
	}

	_, line, _ := strings.Cut(mustRead(t, convert.Options{}, operations(`"op":"write","value":1,"server":"a"`)).RoleAdvice, "as in ")
	if terms := checker.WithInferredTerms(mustRead(t, convert.Options{}, line).History, checker.Options{}).Terms(); len(terms) != 1 || terms[0].Node != "a" {
		t.Errorf("got the terms %+v from %s", terms, line)
	}
}

func TestAMarkerNeedsTheTimeFieldOfTheOperations(t *testing.T) {
	text := lines(`"client":0,"op":"write","value":1,"start":1000,"end":1005,"node":"a"`, `"client":1,"op":"read","value":1,"start":5000,"end":5005,"node":"a"`,
		`"time":4000,"process":"cluster","type":"info","f":"leads","node":"b"`)
	if _, err := read(convert.Options{}, text); err == nil || !strings.Contains(err.Error(), "in the field start") {
		t.Errorf("got %v", err)
	}
}

func TestLinesOfAStructuredLogger(t *testing.T) {
	text := lines(`"time":"2026-03-02T10:00:00.012345Z","level":"INFO","msg":"put","client":0,"key":"a","value":1,"duration":12034567`,
		`"time":"2026-03-02T10:00:00.016345Z","level":"INFO","msg":"get","client":0,"key":"a","value":1,"duration":3034567`)
	if got := answer(t, convert.Options{}, text); got != passes {
		t.Errorf("got %s", got)
	}
}

func TestTheScopeOfLeadersMayBeOpen(t *testing.T) {
	// Either a is deposed and still serves y, or only the partition of x has moved.
	text := roleLog("a leader write x 1; a leader write y 1; b leader write x 2; a leader read y 1")
	if got := mustRead(t, convert.Options{}, text); len(got.Questions) != 1 {
		t.Errorf("got the questions %+v", got.Questions)
	}
	for scope, want := range map[mapping.LeaderScope]verdicts.Answer{mapping.LeaderPerCluster: verdicts.Violated, mapping.LeaderPerKey: verdicts.Holds} {
		if _, got := judgeLeaders(t, mustRead(t, convert.Options{Settings: plan.Settings{Mapping: mapping.Mapping{LeaderPer: scope}}}, text).History); got != want {
			t.Errorf("%s: got %s for the overlap, want %s", scope, got, want)
		}
	}
}
