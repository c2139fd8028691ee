package formats

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// These tests show that reading a file removes no evidence, and invents none.

func checkWith(t *testing.T, o checker.Options, text string) *verdicts.Verdict {
	t.Helper()
	got := mustRead(t, convert.Options{}.ForCheck(o), text)
	v, err := checker.Check(t.Context(), got.History, got.CheckOptions(o))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return v
}

func TestReadsOfNilBesideAnInitialValue(t *testing.T) {
	const (
		header = "start_ms,end_ms,op,key,value,status "
		jepsen = `{:process 0, :type :invoke, :f :write, :value 1} {:process 0, :type :ok, :f :write, :value 1}
			{:process 0, :type :invoke, :f :read} {:process 0, :type :ok, :f :read, :value nil}`
	)
	for _, test := range []struct {
		name, text string
		want       verdicts.Answer
		warns      bool
	}{
		{"a written key vanishes", rows(header + "0,1,put,a,7,200 2,3,get,a,7,200 4,5,get,a,,404"), verdicts.Violated, false},
		{"an empty value", rows(header + "0,1,put,a,7,200 2,3,get,a,7,200 4,5,get,a,,200"), verdicts.Violated, false},
		{"an untouched key vanishes", rows(header + "0,1,put,a,7,200 2,3,get,a,7,200 4,5,get,b,,404"), verdicts.Violated, false},
		{"a key is missing at first", rows(header + "0,1,get,a,,404 2,3,put,a,7,200 4,5,get,a,7,200"), verdicts.Violated, false},
		{"it is missing twice", rows(header + "0,1,get,a,,404 2,3,put,a,7,200 4,5,get,a,,404 6,7,get,b,0,200"), verdicts.Violated, false},
		{"a timeout", rows(header + "0,1,get,a,0,200 2,3,put,a,7,200 4,5,get,a,,timeout"), verdicts.Holds, false},
		{"Knossos's rule", jepsen + "{:process 0, :type :invoke, :f :read} {:process 0, :type :ok, :f :read, :value 1}", verdicts.Holds, true},
	} {
		v := checkWith(t, checker.Options{Default: histories.Int(0)}, test.text)
		if v.Kept != test.want || v.Warns(verdicts.CodeNilReads) != test.warns {
			t.Errorf("%s: got %s with the warnings %q, want %s", test.name, v.Kept, v.Warnings(), test.want)
		}
	}
}

func TestAnEmptyTextAsTheInitialValue(t *testing.T) {
	for key, want := range map[string]verdicts.Answer{"a": verdicts.Violated, "b": verdicts.Holds} {
		text := rows("start_ms,end_ms,op,key,value,status 0,1,append,a,x,200 2,3,get,a,x,200 4,5,get," + key + ",,404")
		if v := checkWith(t, checker.Options{Default: histories.String("")}, text); v.Kept != want {
			t.Errorf("%s is absent: got %s, want %s", key, v.Kept, want)
		}
	}
}

func TestAPollThatFailsTestsNoOldLeader(t *testing.T) {
	for last, want := range map[string]verdicts.Answer{"1,,,refused": verdicts.Violated, "1,1,4,": verdicts.Holds} {
		v := checkWith(t, checker.Options{}, pollLog("broker,leader,leader_epoch,error", "1,1,4, 2,1,4,; 2,2,5,; "+last))
		if got, why, _ := v.JudgeLeaders(verdicts.AboutUntested, 0); got != want {
			t.Errorf("%s: got %s, want %s: %s", last, got, want, why)
		}
	}
}

func TestPollsWithoutAStateCountForOutages(t *testing.T) {
	for middle, want := range map[string]float64{
		"2000,3,,,refused 6000,3,,,refused":                         4000,
		"2000,3,-1,4, 6000,3,-1,4,":                                 4000,
		"2000,3,,,refused 2000,4,1,4, 6000,3,,,refused 6000,4,1,4,": 0,
	} {
		v := checkWith(t, checker.Options{}, rows("ts_ms,broker,leader,leader_epoch,error 0,3,1,4, "+middle+" 7000,3,2,5,"))
		if v.LongestOutage.MS != want || v.Kept != verdicts.Holds {
			t.Errorf("%s: got %s and an outage of %v ms, want %v", middle, v.Kept, v.LongestOutage.MS, want)
		}
	}
}

func TestADeclinedCompareAndSetIsAnAnswer(t *testing.T) {
	const failover = "client,start_ms,end_ms,server,role,term,op,expected,value,status " +
		"1,0,10,a,leader,1,write,,1,ok 1,1000,1010,b,leader,2,write,,2,ok 1,2000,2010,b,leader,2,read,,2,ok "
	for last, want := range map[string][2]string{
		"a,leader,1,cas,2,3,mismatch":   {"undecided", "violated"},
		"a,leader,1,cas,7,3,412":        {"holds", "violated"},
		"a,follower,2,cas,7,3,mismatch": {"holds", "holds"},
		"a,leader,1,cas,2,3,failed":     {"holds", "holds"}, // the role may be the client's belief
	} {
		v := checkWith(t, checker.Options{}, rows(failover+"2,5000,5010,"+last))
		if got := [2]string{judged(v, verdicts.AboutStaleLeader, 0), judged(v, verdicts.AboutOverlap, time.Second)}; got != want {
			t.Errorf("%s: got %q, want %q", last, got, want)
		}
	}
}

func TestTheResultOfACompareAndSetBesideItsNewValue(t *testing.T) {
	for results, want := range map[[2]string]verdicts.Answer{
		{"true", "false"}: verdicts.Holds, {"1", "0"}: verdicts.Holds, {"true", "true"}: verdicts.Violated,
	} {
		text := "op,expected,value,result,start_ms,end_ms set,,1,,0,1 cas,1,2," + results[0] + ",2,3 cas,7,3," + results[1] + ",4,5 get,,2,,6,7"
		if v := checkWith(t, checker.Options{}, rows(text)); v.Kept != want {
			t.Errorf("%q: got %s, want %s", results, v.Kept, want)
		}
	}
}

func TestRolesCountBesideEventsAboutLeaders(t *testing.T) {
	const (
		first     = ",leads,,,0,,a,,, "
		second    = ",leads,,,2500,,b,,, "
		late      = ",leads,,,3500,,b,,, "
		writes    = "1,set,x,1,1000,1010,a,primary,1,ok 1,set,x,2,3000,3010,b,primary,2,ok ,start-kill,,,2000,,a,,, ,stop-kill,,,5000,,a,,, "
		deposed   = "2,get,x,1,9000,9010,a,primary,1,ok"
		following = "2,get,x,1,9000,9010,a,replica,2,ok"
		returned  = "2,get,x,2,8000,8010,b,replica,3,ok 2,get,x,2,9000,9010,a,primary,3,ok"
	)
	for _, events := range []string{"", first, second, late, first + second, first + late} {
		for last, want := range map[string]verdicts.Answer{deposed: verdicts.Violated, following: verdicts.Holds, returned: verdicts.Holds} {
			text := "client,op,key,value,start_ms,end_ms,server,role,term,status " + events + writes + last
			withoutTerms := strings.Replace(text, "term", "note", 1)
			for _, text := range []string{text, withoutTerms} {
				v := checkWith(t, checker.Options{}, rows(text))
				staleLeader, why, _ := v.JudgeLeaders(verdicts.AboutStaleLeader, 0)
				overlap, whyOverlap, _ := v.JudgeLeaders(verdicts.AboutOverlap, time.Second)
				if staleLeader != want || (overlap == verdicts.Violated) != (want == verdicts.Violated) {
					t.Errorf("got %s (%s) and %s (%s), want %s for\n%s", staleLeader, why, overlap, whyOverlap, want, rows(text))
				}
			}
		}
	}
}

func TestAFirstWriteAtAFollower(t *testing.T) {
	const reads = "; b follower read x 1 ok 2; b follower read x 1 ok 2; a leader read x 1 ok 2"
	for steps, want := range map[string]verdicts.Answer{
		"b follower write x 1 ok 2" + reads:                                 verdicts.Holds,
		"b follower write x 1 ok 1" + reads:                                 verdicts.Holds, // no answer has a lower term than an earlier one
		"b follower write x 1 ok 2" + reads + "; c follower write y 1 ok 1": verdicts.Undecided,
	} {
		v := checkWith(t, checker.Options{}, roleLog(steps))
		if got, why, _ := v.JudgeLeaders(verdicts.AboutOverlap, time.Second); got != want {
			t.Errorf("%s: got %s, want %s: %s", steps, got, want, why)
		}
	}
}

func TestAHostMayBeAPartOfTheNameOfAHolder(t *testing.T) {
	const log = "ts_ms,host,worker,event,lock 0,h0,1,acquired,mail 1,h0,0,acquired,billing 2,h0,1,released,mail " +
		"3,h1,0,acquired,billing 4,h0,0,released,billing 5,h1,0,released,billing"
	_, err := mustRead(t, convert.Options{}, rows(log)).ConfirmWith(Checking(t.Context(), checker.Options{}))
	if !IsDoubtful(err) {
		t.Errorf("got %v, want a question", err)
	}
}

func TestAClientOutlastsAReadThatTimesOut(t *testing.T) {
	for timeout, want := range map[string]verdicts.Answer{"get,,4,5,b": verdicts.Violated, "get,,4,7,b": verdicts.Violated, "set,3,4,5,b": verdicts.Holds, "get,,4,5,": verdicts.Holds} {
		text := rows("client,op,value,start_ms,end_ms,server,status 1,set,1,0,1,a,ok 1,set,2,2,3,a,ok 1," + timeout + ",timeout 1,get,1,6,8,b,ok")
		if v := checkWith(t, checker.Options{Promise: verdicts.ReadYourWrites}, text); v.Kept != want {
			t.Errorf("%s: got %s, want %s", timeout, v.Kept, want)
		}
	}
}

// fastDeeds returns the operations of a linearizable store that serves several in each millisecond.
func fastDeeds(random *rand.Rand) (all []deed) {
	const clients, keys, ticksPerMillisecond = 3, 3, 10
	var values [keys]int
	var free [clients]int64
	now := int64(0)
	for n := 1; n <= 20; n++ {
		d := deed{client: random.IntN(clients), key: random.IntN(keys), write: n == 1 || random.IntN(2) == 0}
		now = max(now+1, free[d.client]) // when it takes effect
		d.call = max(free[d.client], now-random.Int64N(4)) / ticksPerMillisecond
		free[d.client] = now + random.Int64N(4)
		d.done = free[d.client] / ticksPerMillisecond
		if d.write {
			values[d.key] = n
		}
		d.value = values[d.key]
		all = append(all, d)
	}
	return all
}

// tableOf returns a log with the rows of one client after those of another, in the order of their names.
func tableOf(all []deed, names []int) string {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b deed) int { return cmp.Compare(names[a.client], names[b.client]) })
	text := "client,op,key,value,start_ms,end_ms\n"
	for _, d := range all {
		value := ""
		if d.value != 0 {
			value = fmt.Sprint(d.value)
		}
		text += fmt.Sprintf("%d,%s,k%d,%s,%d,%d\n", names[d.client], map[bool]string{true: "put", false: "get"}[d.write], d.key, value, d.call, d.done)
	}
	return text
}

func TestEqualTimesDoNotOrderTwoClients(t *testing.T) {
	t.Parallel()
	violations := 0
	for seed := range uint64(scale.Count(t, 10_000)) {
		random := rand.New(rand.NewPCG(seed, 145))
		all := fastDeeds(random)
		isHealthy := seed%2 == 0
		if !isHealthy {
			last := &all[len(all)-1]
			*last = deed{client: last.client, key: all[0].key, value: all[0].value, call: last.call, done: last.done}
		}
		text := tableOf(all, []int{0, 1, 2})
		v := checkWith(t, checker.Options{}, text)
		if isHealthy && v.Kept != verdicts.Holds {
			t.Fatalf("seed %d: a linearizable store is %s: %s\n%s", seed, v.Kept, v.Reason, text)
		}
		renamed := tableOf(all, random.Perm(3))
		if other := checkWith(t, checker.Options{}, renamed); other.Kept != v.Kept {
			t.Fatalf("seed %d: %s for\n%s\nbut %s for\n%s", seed, v.Kept, text, other.Kept, renamed)
		}
		if v.Kept == verdicts.Violated {
			violations++
		}
	}
	if violations < scale.Floor(t, 1000) {
		t.Errorf("only %d violations", violations)
	}
}
