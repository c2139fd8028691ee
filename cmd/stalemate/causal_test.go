package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// oneByOne returns a table of operations that do not overlap. Each is "client,op,key,value", perhaps with a revision.
func oneByOne(operations ...string) string {
	text := "call,return,client,op,key,value"
	if strings.Count(operations[0], ",") == 4 {
		text += ",rev"
	}
	for n, op := range operations {
		text += fmt.Sprintf("\n%d,%d,%s", 10*n, 10*n+5, op)
	}
	return text + "\n"
}

func TestSequentialAndCausalLevelsAndRevisions(t *testing.T) {
	t.Parallel()
	missed := oneByOne("1,write,x,1", "1,write,y,2", "2,read,y,2", "2,read,x,null")
	crossed := oneByOne("1,write,x,1", "2,write,y,2", "1,read,y,null", "2,read,x,null")
	disputed := oneByOne("1,write,x,1", "2,write,x,2", "1,read,x,2", "2,read,x,1")
	reordered := oneByOne("1,write,x,1", "2,write,x,2", "3,read,x,2", "3,read,x,1")
	revised := oneByOne("1,write,x,1,7", "2,write,y,2,8", "3,read,x,1,8", "3,read,z,null,8")
	atOnce := func(story string) string { return script.EDN(t, "default every=0s", story) }
	for _, c := range []struct {
		history, flags string
		code           int
		says           string
	}{
		{missed, "--require causal", exitViolated, "client 1 wrote x=1, then y=2; client 2 read y=2, then x=nil"},
		{crossed, "--require ordered-lag", exitHolds, ""},
		{crossed, "--require causal-convergent", exitHolds, ""},
		{crossed, "--require sequential", exitViolated, "client 1 wrote x=1, then read y=nil; client 2 wrote y=2, then read x=nil"},
		{disputed, "--require causal", exitHolds, ""},
		{disputed, "--require causal-convergent", exitViolated, "no order of these writes"},
		{reordered, "--require sequential", exitHolds, "divergent"},
		{reordered, "--require ordered-lag", exitViolated, ""},
		{oneByOne("1,add,x,1", "1,read,x,1"), "--require causal --model counter", exitUsage, "is about registers and transactions"},
		{revised, "--field revision=rev", exitHolds, "revisions of the whole store"},
		{revised, "--field version=rev", exitUsage, "--field revision=rev"},
		{revised, "--field version=rev,revision=none", exitViolated, "conflict"},
		{oneByOne("1,write,x,1,7", "1,write,x,2,8", "2,read,x,1,9"), "--field revision=rev --require causal", exitViolated, ""},
		{oneByOne("1,write,x,1,8", "2,write,y,2,7", "2,read,y,2,8"), "--field revision=rev", exitViolated, "revisions order two writes against real time"},
		{oneByOne("1,write,x,1,8", "1,write,y,2,7", "2,read,y,2,8"), "--field revision=rev --require sequential", exitViolated, "follows the versions"},
		{atOnce("0: txn [[:w :p 1] [:w :q 1]]; 1: txn [[:w :p 2] [:w :q 2]]; 2: txn [[:r :p 2] [:r :q 1]]"), "--require read-atomic", exitViolated, "fractured-read"},
		{atOnce("0: txn [[:w :p 1]]; 1: txn [[:r :p 1] [:w :q 2]]; 2: txn [[:r :q 2] [:r :p nil]]"), "--require read-atomic", exitHolds, ""},
		{atOnce("0: txn [[:w :p 1 4]]; 1: txn [[:r :p 1 4] [:w :q 2 5]]; 2: txn [[:r :q 2 5] [:r :p nil]]"), "--require causal", exitViolated, "missed that client 0 wrote :p=1"},
		{atOnce("0: txn [[:w :p 1 5] [:w :q 1 6]]; 1: txn [[:w :p 2 6] [:w :q 2 5]]"), "--require read-uncommitted", exitViolated, "G0"},
		{atOnce("0: txn [[:w :p 1]] version=5; 1: txn [[:w :p 2]] version=6; 1s 0: txn [[:r :p 1]] version=7"), "", exitViolated, "stale"},
		{atOnce("0: txn [[:w :p 1]] version=6; 1: txn [[:w :p 2]] version=5; 1s 0: txn [[:r :p 1]] version=7"), "", exitHolds, ""},
	} {
		out, code := stalemate(t, c.history, append([]string{"check", "-"}, strings.Fields(c.flags)...)...)
		if code != c.code || !strings.Contains(strings.Join(strings.Fields(out), " "), c.says) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", c.flags, code, c.code, c.says, c.history, out)
		}
	}
}

func TestAPolicyCanRequireACausalLevel(t *testing.T) {
	t.Parallel()
	crossed := oneByOne("1,write,x,1", "2,write,y,2", "1,read,y,null", "2,read,x,null")
	for level, want := range map[string]int{"causal": exitHolds, "sequential": exitViolated} {
		policy := filepath.Join(t.TempDir(), "stalemate.yaml")
		if err := os.WriteFile(policy, []byte("version: 1\nrequire:\n  \"*\": {\"*\": "+level+"}\n"), 0o666); err != nil {
			t.Fatal(err)
		}
		if out, code := stalemate(t, crossed, "check", "-", "--policy", policy); code != want {
			t.Errorf("%s: exit code %d, want %d:\n%s", level, code, want, out)
		}
	}
}

func TestTheProgramAgreesWithTheDefinitionsOfCausalLevels(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	const batch = 100
	for first := 0; first < scale.Count(t, 1000); first += batch {
		var files []string
		wanted := map[verdicts.Level][]bool{}
		dir := t.TempDir()
		for seed := first; seed < first+batch; seed++ {
			r := rand.New(rand.NewPCG(uint64(seed), 77))
			events, _ := reference.LaggingMixture(r).Events(r)
			h, ok := checkableHistory(t, events)
			if !ok {
				continue
			}
			files = append(files, filepath.Join(dir, fmt.Sprint(seed)))
			if err := os.WriteFile(files[len(files)-1], written(t, events, seed), 0o666); err != nil {
				t.Fatal(err)
			}
			wanted[verdicts.Causal] = append(wanted[verdicts.Causal], reference.IsCausal(h, false))
			wanted[verdicts.CausalConvergent] = append(wanted[verdicts.CausalConvergent], reference.IsCausal(h, true))
			wanted[verdicts.Sequential] = append(wanted[verdicts.Sequential], reference.Holds(h, reference.Question{Sequential: true, Path: -1}))
		}
		for level, holds := range wanted {
			out, said, _ := outcome(t, program(t, append([]string{"check", "--json", "--model", "cas-register", "--require", string(level)}, files...)...))
			decoder := json.NewDecoder(strings.NewReader(out))
			for n, file := range files {
				var v verdicts.Verdict
				if err := decoder.Decode(&v); err != nil {
					t.Fatalf("%s: %v\n%s", file, err, said)
				}
				if answer := v.Answer(); answer != verdicts.Undecided && holds[n] != (answer == verdicts.Holds) {
					t.Fatalf("seed %s: %s is %s, and trying every order says %v", filepath.Base(file), level, answer, holds[n])
				}
			}
		}
	}
}
