package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestFactsAboutLeadersOutrankAssumptions(t *testing.T) {
	t.Parallel()
	const gate, limit = "--fail-on stale-leader", "--max-overlap 500ms"
	for _, test := range []struct {
		file, flags string
		code        int
		says        string
	}{
		{"back-as-primary.jsonl", gate, exitViolated, "only leaders serve what no follower is seen to serve (leader-only)"},
		{"back-and-writes.jsonl", gate, exitViolated, "the deposed leader r1"},
		{"back-and-resigns.jsonl", gate, exitViolated, "(timely-resignation)"},
		{"one-delete.jsonl", gate, exitViolated, "5.0 s to 6.0 s n1 still answered as leader: 2 stale reads"},
		{"set-deposed.jsonl", gate, exitViolated, "5.0 s to 6.0 s n1 still answered as leader: 2 stale reads"},
		{"set-healthy.jsonl", gate, exitHolds, "no stale-leader reads --fail-on held"},
		{"polled-resigns.jsonl", gate, exitUndecided, "give each event resigns the field earliest"},
		{"before-resigns.jsonl", gate, exitUndecided, "the event resigns, with the field earliest"},
		{"more-often.jsonl", gate, exitViolated, "record the event resigns with earliest"},
		{"no-leaders.jsonl", gate, exitUndecided, `"role":"leader"}`},
		{"split-vote.jsonl", gate, exitHolds, "no stale-leader reads --fail-on held"},
		{"killed-leader.jsonl", limit, exitHolds, "--max-overlap held"},
		{"clock-error", gate + " --merge --clock-error 500ms", exitUndecided, "with one clock"},
		{"events.csv", gate, exitViolated, "(timely-resignation)"},
		{"dated-events.csv", gate + " --strict-input --json", exitViolated, `"epoch": 2, "earliest_ms": 3900,`},
		{"other-names.jsonl", "--fail-on untested", exitUndecided, "spelt as in the event leads"},
		{"one-reader.jsonl", gate, exitUndecided, "nothing shows when e1 gave up the lead"},
		{"silent-successor.jsonl", limit, exitViolated, "a still answered 5000 ms after the first write under a later leader"},
		{"small-two-leaders.jsonl", limit, exitViolated, "a still answered on path db 7010 ms after"},
		{"small-old-writer.jsonl", limit, exitViolated, "a still answered a write as leader 6990 ms after"},
		{"two-leaders-held.jsonl.gz", limit, exitViolated, "1070 ms after"},
		// Nothing is lost here, although a cache lacks a write that no read returns.
		{"cache-called-lost.jsonl.gz", "--fail-on lost-writes", exitHolds, "no lost writes --fail-on held"},
		{"etcd-open-overlap.jsonl.gz", limit, exitHolds, "no old leader answered as leader"},
		{"patroni-sync-undecided.jsonl.gz", "", exitHolds, "p1 held the change of k1 to 136 after p3 had taken over"},
	} {
		checkLeaders(t, "", filepath.Join("testdata", "leaders", test.file)+" "+test.flags, test.code, test.says)
	}
}

func TestEveryReportNamesAnAssumption(t *testing.T) {
	t.Parallel()
	for _, format := range []string{"html", "markdown", "junit", "sarif", "json"} {
		out, _ := stalemate(t, "", "report", "testdata/leaders/killed-leader.jsonl", "--max-overlap", "1s", "--format", format, "-o", "-")
		if !strings.Contains(out, "comes back as a follower") || !strings.Contains(out, "the event resigns with earliest") {
			t.Errorf("%s: %.2000s", format, out)
		}
	}
}

func TestAMisspeltGuaranteeIsReported(t *testing.T) {
	t.Parallel()
	const event = `{"time":0,"process":"cluster","type":"info","f":"guarantees","value":["returns-folowing"]}` + "\n"
	checkLeaders(t, event+editedLeaders(t, "killed-leader.jsonl"), "- --max-overlap 1s", exitHolds, "ignored: the event guarantees (expected", "This assumes")
}

func TestAWriteThatAnotherPathReturnsIsNotLost(t *testing.T) {
	t.Parallel()
	for db, code := range map[string]int{"2": exitHolds, "1": exitViolated} {
		const rows = `client,op,key,value,node,path,start_ms,end_ms,status
cluster,leads,,,a,,0,0,info
1,put,x,1,a,,1000,1010,ok
1,put,x,2,a,,2000,2010,ok
cluster,leads,,,b,,3000,3000,info
1,put,y,5,b,,4000,4010,ok
2,get,y,5,b,cache,5000,5010,ok
2,get,x,1,b,cache,6000,6010,ok
`
		for _, when := range []string{"2500,2510", "5500,5510", "7000,7010"} {
			want := code
			if code == exitHolds && when < "6000" { // the write may have been lost since
				want = exitUndecided
			}
			checkLeaders(t, rows+"3,get,x,"+db+",b,db,"+when+",ok\n", "- --field path=path --fail-on lost-writes", want, "no lost writes")
		}
	}
}
