package formats

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func checkText(text string, level verdicts.Level) (*verdicts.Verdict, error) {
	o := checker.Options{Promise: level}
	got, err := read(convert.Options{}.ForCheck(o), text)
	if err != nil {
		return nil, err
	}
	return checker.Check(context.Background(), got.History, o)
}

// The rows of each client stand together, so reads may come before the writes that they saw.
func TestLevelsWithoutRealTimeNeedNoInvokes(t *testing.T) {
	clock := func(ms int64) string { return fmt.Sprint(ms) }
	for seed := range uint64(scale.Count(t, 500)) {
		all := randomDeeds(rand.New(rand.NewPCG(seed, 5)), false)
		timed := asEvents(all, `{"process":$P,"type":"$y","f":"$f","key":$K,"value":$J}`, clock)
		slices.SortStableFunc(all, func(a, b deed) int { return cmp.Compare(a.client, b.client) })
		var steps strings.Builder
		for n, d := range all {
			fmt.Fprintf(&steps, "%s(%d,%d,%d,%d)\n", either(d.write, "w", "r"), d.key, d.value, d.client, n)
		}
		for _, level := range []verdicts.Level{verdicts.Causal, verdicts.CausalConvergent, verdicts.Sequential} {
			want, err := checkText(timed, level)
			if err != nil {
				continue
			}
			for _, text := range []string{
				"{:process :nemesis :type :info :f :start}\n" + asRows(all, `{:process $P :type :ok :f :$f :value [$K $E] :time $R}`, clock),
				asRows(all, `{"process":$P,"type":"ok","f":"$f","key":$K,"value":$J}`, clock),
				"client,op,key,value\n" + asRows(all, "c$P,$F,$K,$J", clock),
				"client,op,key,value,result,status\n" + asRows(all, "$P,$F,$K,$I,$O,ok", clock),
				steps.String(),
			} {
				if text == steps.String() && level == verdicts.Causal { // which is convergent for transactions
					continue
				}
				got, err := checkText(text, level)
				if err != nil {
					t.Fatalf("%v\n%s", err, text)
				}
				mayBeUndecided := text == steps.String() && level == verdicts.Sequential // transactions get no search
				if got.Kept != want.Kept && !(mayBeUndecided && got.Kept == verdicts.Undecided) {
					t.Fatalf("%s is %s (%s), want %s\n%s", level, got.Kept, got.Reason, want.Kept, text)
				}
				if linear := got.Levels[verdicts.Linearizable]; linear == verdicts.Holds || (linear == verdicts.Violated && want.Levels[verdicts.Linearizable] == verdicts.Holds) || got.StaleReads > 0 {
					t.Fatalf("linearizable is %s, with %d stale reads\n%s", linear, got.StaleReads, text)
				}
			}
		}
	}
}

func TestFilesWithoutInvokes(t *testing.T) {
	for _, c := range []struct {
		text  string
		level verdicts.Level
		want  string
	}{
		{"w(7,1,0,0) w(8,1,0,0) r(7,1,1,1) r(8,0,1,1)", verdicts.ReadAtomic, "violated"},
		{"r(7,1,1,1) w(7,1,0,0) r(8,1,1,1) w(8,1,0,0)", verdicts.Serializable, "holds"},
		{"w(7,1,0,-1) r(7,1,1,1)", verdicts.ReadCommitted, "violated"},
		{"w(7,1,0,-1) r(7,9,0,-1) r(7,0,0,1) w(7,2,0,1) r(7,2,1,2) r(7,2,1,3)", verdicts.Causal, "holds"},
		{"w(7,1,0,0) r(7,1,1,1)", verdicts.StrictSerializable, "--require causal"},
		{"w(7,1,0,0) r(7,1,1", verdicts.Causal, "f0:2: expected r("},
		{"w(7,0,0,0)", verdicts.Causal, "f0:1: expected a write of another value"},
		{"client,op,value 0,put,1 1,get,1", "", "--require causal"},
		{"client,op,value 0,put,1 1,get,1", verdicts.OrderedLag, "--require causal"},
		{"client,op,value 0,put,1 1,get,2", verdicts.Causal, "violated"},
		{"client,op,value,status 0,put,1,fail 1,get,1,ok", verdicts.Causal, "violated"},
		{"client,op,value,error 0,put,1,timeout 0,get,, 1,get,1, 1,get,1,", verdicts.Causal, "holds"},
		{"client,op,value,version 1,get,2,2 2,put,2,2 0,put,1,1 0,get,1,1 3,get,1,1", verdicts.Sequential, "holds"},
		{"client,op,value,time 0,put,1,5 0,get,1,2 ", verdicts.Causal, "f0:3: expected the operations of client 0 in their order"},
		{"client,op,value,t0,t1 0,put,1,5,6 0,get,1,2,3 ", verdicts.Causal, "--ignore t0,t1"},
	} {
		v, err := checkText(strings.ReplaceAll(c.text, " ", "\n"), c.level)
		got := fmt.Sprint(err)
		if err == nil {
			got = string(v.Kept)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s, %s: got %s, want %s", c.text, c.level, got, c.want)
		}
	}
}

func TestSerialTransactionsPassInAnyOrderOfClients(t *testing.T) {
	for seed := range uint64(scale.Count(t, 1000)) {
		random := rand.New(rand.NewPCG(seed, 6))
		var values [3]int
		byClient := make([]string, 3)
		client := 0
		for step := range 30 {
			if step%3 == 0 {
				client = random.IntN(len(byClient))
			}
			key := random.IntN(len(values))
			isWrite := random.IntN(2) == 0
			if isWrite {
				values[key] = step + 1
			}
			byClient[client] += fmt.Sprintf("%s(%d,%d,%d,%d)\n", either(isWrite, "w", "r"), key, values[key], client, step/3)
		}
		text := strings.Join(byClient, "")
		v, err := checkText(text, verdicts.Causal)
		if err != nil || v.Kept != verdicts.Holds || len(v.WeakestBroken)+len(v.Anomalies) > 0 {
			t.Fatalf("%+v, %v\n%s", v, err, text)
		}
	}
}
