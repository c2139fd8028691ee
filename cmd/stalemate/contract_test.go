package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// deeds returns the EDN of a story, with the same outcome or fields added to each step.
func deeds(t *testing.T, added, story string) string {
	t.Helper()
	return script.EDN(t, strings.ReplaceAll(story+";", ";", " "+added+";"))
}

const finalReadsEvent = "{:process :nemesis :type :info :f :final-reads}\n"

// checkHistory checks a history, under a policy unless that is empty. The headline must agree with
// the exit code.
func checkHistory(t *testing.T, history, policy string, flags ...string) (out string, code int) {
	t.Helper()
	args := append([]string{"check", "-"}, flags...)
	if policy != "" {
		file := filepath.Join(t.TempDir(), "stalemate.yaml")
		if err := os.WriteFile(file, []byte("version: 1\n"+policy), 0o666); err != nil {
			t.Fatal(err)
		}
		args = append(args, "--policy", file)
	}
	var stdout, stderr strings.Builder
	root := rootcmd.New(args)
	root.SetArgs(args)
	root.SetIn(strings.NewReader(history))
	cli.EscapeOutput(root, &stdout, &stderr)
	code = cli.PrintError(root.ErrOrStderr(), root.ExecuteContext(t.Context()))
	headlineAgrees(t, stdout.String(), code)
	return stdout.String() + stderr.String(), code
}

func headlineAgrees(t *testing.T, out string, code int) {
	t.Helper()
	headline, _, _ := strings.Cut(out, "\n\n")
	headline = strings.Join(strings.Fields(headline), " ")
	label, _, _ := strings.Cut(headline, ":")
	result, _, _ := strings.Cut(label, ", but ")
	never := map[int][]string{
		exitHolds:     {"and breaks", "is undecided"},
		exitViolated:  {"and keeps", "is linearizable", "is undecided and", "only anomalies"},
		exitUndecided: {"and keeps", "and breaks", "only anomalies"},
	}[code]
	if result != map[int]string{exitHolds: "PASS", exitViolated: "FAIL", exitUndecided: "UNDECIDED"}[code] ||
		slices.ContainsFunc(never, func(s string) bool { return strings.Contains(headline, s) }) {
		t.Errorf("exit code %d with the headline %q", code, headline)
	}
}

// modelTerms are the operations from which the contract of a model is tested.
type modelTerms struct {
	write      string
	fresh, old string // results that show the write, and that miss it
	initial    string // the state after the write
	// changed is the write with an answer that names another value, and a result that fits only
	// that answer.
	changed string
	// mistyped is a result of the wrong type; empty if results may have any type.
	mistyped string
	// weak is the weakest level that a lost write breaks, if that is not ordered lag.
	weak verdicts.Level
}

func termsOfModels() map[checker.Model]modelTerms {
	register := modelTerms{write: "write 1; write 2", fresh: "read 2", old: "read 1", initial: "2", changed: "write 1 -> 3; read 3"}
	queue := modelTerms{write: "enqueue 1", fresh: "dequeue 1", old: "dequeue nil", initial: "[1]", changed: "enqueue 1 -> 3; dequeue 3"}
	registers := modelTerms{
		write: "txn [[:w 0 1] [:w 1 1]]", fresh: "txn [[:r 0 nil]] -> [[:r 0 1]]", old: "txn [[:r 0 nil]] -> [[:r 0 1]]; txn [[:r 1 nil]]", initial: "{0 1, 1 1}",
		changed: "txn [[:w 0 1]] -> [[:w 0 3]]; txn [[:r 0 nil]] -> [[:r 0 3]]", mistyped: "txn [[:r 0 nil]] -> 1", weak: verdicts.Linearizable,
	}
	cas, priority, messages, rw := register, queue, queue, registers
	cas.mistyped, priority.mistyped, messages.mistyped = "cas [2 3] -> 0", `dequeue "1"`, "drain 1"
	messages.weak, rw.weak = verdicts.AtLeastOnce, verdicts.ReadUncommitted
	return map[checker.Model]modelTerms{
		checker.Register: register, checker.Leadership: register, checker.CASRegister: cas, checker.VersionedRegister: cas, checker.KeyValue: cas,
		checker.Queue: queue, checker.UnorderedQueue: queue, checker.Stack: queue, checker.AckQueue: queue,
		checker.PriorityQueue: priority, checker.MessageQueue: messages, checker.Registers: registers, checker.RWRegister: rw,
		checker.Mutex: {write: "acquire nil", fresh: "release nil; acquire nil", old: "acquire nil", initial: "true", changed: "acquire 1 -> 2; acquire 1 -> 1"},
		checker.FencedLock: {
			write: "acquire 5", fresh: "release 5; acquire 6", old: "acquire 4", initial: "5",
			changed: "acquire 5; release 4 -> 5", mistyped: `acquire "6"`,
		},
		checker.UniqueIDs: {
			write: "generate 1", fresh: "generate 2", old: "generate 1", initial: "[1]",
			changed: "generate 1 -> 3; generate 3", mistyped: "generate nil",
		},
		checker.Counter: {write: "add 1", fresh: "read 1", old: "read 0", initial: "1", changed: "add 1 -> 3; read 3", mistyped: `read "1"`},
		checker.Set:     {write: "add 1", fresh: "read [1]", old: "read []", initial: "[1]", changed: "add 1 -> 3; read [3]", mistyped: "read 1"},
		checker.Bank: {
			write: "read {0 5, 1 5}; transfer {:from 0 :to 1 :amount 1}", fresh: "read {0 4, 1 6}", old: "read {0 5, 1 5}", initial: "{0 4, 1 6}",
			changed: "read {0 5, 1 5}; transfer {:from 0 :to 1 :amount 1} -> {:from 0 :to 1 :amount 3}; read {0 2, 1 8}", mistyped: "read 10",
		},
		checker.ListAppend: {
			write: "txn [[:append 0 1] [:append 1 1]]", fresh: "txn [[:r 0 nil]] -> [[:r 0 [1]]]", old: "txn [[:r 0 nil]] -> [[:r 0 [1]]]; txn [[:r 1 nil]]", initial: "[1]",
			changed: "txn [[:append 0 1]] -> [[:append 0 3]]; txn [[:r 0 nil]] -> [[:r 0 [3]]]", mistyped: "txn [[:r 0 nil]] -> [[:r 0 1]]", weak: verdicts.ReadUncommitted,
		},
		checker.Coordination: {
			write: "create {:name :a} -> {:zxid 1}", fresh: "read {:zxid 1 :children [:a]}", old: "read {:zxid 0 :children []}", initial: "[:a]",
			changed: "create {:name :a} -> {:name :b :zxid 1}; read {:zxid 1 :children [:b]}", mistyped: "read {:zxid 1 :children 1}",
		},
		checker.Log: {
			write: "send [[:send 0 1] [:send 0 2]] -> [[:send 0 [0 1]] [:send 0 [1 2]]]", fresh: "poll [[:poll]] -> [[:poll {0 [[0 1] [1 2]]}]]",
			old: "poll [[:poll]] -> [[:poll {0 [[1 2]]}]]", initial: "[1 2]", mistyped: "poll [[:poll]] -> [[:poll 1]]", weak: verdicts.AtLeastOnce,
			changed: "send [[:send 0 1]] -> [[:send 0 [0 3]]]; poll [[:poll]] -> [[:poll {0 [[0 3]]}]]",
		},
	}
}

func TestEveryModelKeepsTheContract(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	for _, m := range checker.Models() {
		t.Run(m.String(), func(t *testing.T) {
			x, ok := termsOfModels()[m]
			if !ok {
				t.Fatal("add the model to termsOfModels")
			}
			expect := func(rule, history, policy, flag string, codes ...int) {
				t.Helper()
				out, code := checkHistory(t, history, policy, "--model", m.String(), cmp.Or(flag, "--format=edn"))
				if !slices.Contains(codes, code) {
					t.Errorf("%s: exit code %d, want one of %v, for\n%s%s", rule, code, codes, history, out)
				}
			}
			write, fresh, old := deeds(t, "process=0", x.write), deeds(t, "process=1", x.fresh), deeds(t, "process=1", x.old)
			weak, strong := "--require="+string(cmp.Or(x.weak, verdicts.OrderedLag)), verdicts.Linearizable
			if m.Ask(strong) != nil {
				strong = verdicts.ExactlyOnce
			}
			expect("an honest history passes", write+finalReadsEvent+fresh, "", "", exitHolds)
			expect("a missed write fails", write+old, "", "", exitViolated)
			for _, flag := range []string{"", weak, "--require=none"} {
				expect("writes alone test nothing", write, "", flag, exitFailed)
				asked, _, _ := strings.Cut(x.fresh, " -> ")
				expect("nor do reads without results", write+deeds(t, "fail process=1", asked)+deeds(t, "info process=2", asked), "", flag, exitFailed)
			}
			expect("final reads count", write+finalReadsEvent+old, "", weak, exitViolated)
			eventual := "--require=eventual"
			if m.Ask(verdicts.Eventual) != nil {
				expect("convergence is refused", write+finalReadsEvent+fresh, "", eventual, exitUsage)
			} else {
				expect("convergence needs reads", write, "", eventual, exitFailed)
				for flag, policy := range map[string]string{eventual: "", "": "require: {'*': {'*': eventual}}"} {
					expect("earlier reads may go back", write+fresh+old+finalReadsEvent+fresh, policy, flag, exitHolds)
					expect("final ones must agree", write+finalReadsEvent+fresh+old, policy, flag, exitViolated)
					expect("on all paths", write+finalReadsEvent+fresh+deeds(t, "process=2 path=p", x.old), policy, flag, exitViolated)
					expect("and exist", write+fresh+finalReadsEvent, policy, flag, exitUndecided)
				}
			}
			expect("a key is its own object", deeds(t, "process=0 key=:a", x.write)+deeds(t, "process=1 key=:b", x.fresh), "", "", exitViolated, exitUsage, exitFailed)
			expect("one key changes nothing", deeds(t, "process=0 key=:a", x.write)+deeds(t, "process=1 key=:a", x.fresh), "", "", exitHolds)
			expect("versions count", deeds(t, "process=0 version=5", x.write)+deeds(t, "process=1 version=3", x.fresh), "", "", exitViolated, exitUsage)
			expect("a version that contradicts nothing is no obstacle", strings.Replace(write, ":type :ok", ":type :ok :version 1", 1)+fresh, "", "", exitHolds)
			// Where reads change nothing, such a history could not have failed by a stale read, and so is undecided.
			expect("the initial value is there", fresh, "", "--initial="+x.initial, exitHolds, exitUndecided, exitUsage)
			expect("and cannot be missed", old, "", "--initial="+x.initial, exitViolated, exitUsage)
			oldOf := func(name string) string { return strings.ReplaceAll(old, ":process 1", ":process "+name) }
			expect("a client may have a name", write+oldOf(":final"), "", "", exitViolated, exitUsage)
			expect("the nemesis is no client", write+fresh+oldOf(":nemesis"), "", "", exitUsage)
			if x.mistyped != "" {
				expect("a wrong type prevents a pass", write+fresh+deeds(t, "process=1", x.mistyped), "", "", exitUsage, exitUndecided)
			}
			expect("an answer does not change the request", deeds(t, "process=0", x.changed), "", "", exitViolated, exitUsage)
			onPath := deeds(t, "process=0 path=p", x.write) + deeds(t, "process=1 path=p", x.old)
			expect("a policy may ask more of the only path", onPath, fmt.Sprintf("require: {'*': {p: %s, '*': none}}", strong), "", exitViolated)
			expect("or less", onPath, "require: {'*': {p: none}}", "", exitHolds)
		})
	}
}

func TestExitCodesOfRecordedCases(t *testing.T) {
	t.Parallel()
	const folder = "testdata/exit-codes"
	cases, err := os.ReadFile(filepath.Join(folder, "cases.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range strings.Split(strings.TrimSpace(string(cases)), "\n")[1:] {
		row := strings.Split(line, "\t")
		t.Run(row[0], func(t *testing.T) {
			input := row[0]
			if isRun := filepath.Ext(input) == ""; isRun { // check writes its verdict into a run's folder
				input = copyOfRun(t, filepath.Join(folder, input))
			}
			c := program(t, append([]string{"check", input}, strings.Fields(row[1])...)...)
			c.Dir = folder
			out, said, code := outcome(t, c)
			if !slices.Contains(strings.Fields(row[2]), strconv.Itoa(code)) {
				t.Errorf("exit code %d, want %s:\n%s%s", code, row[2], out, said)
			}
			headlineAgrees(t, out, code)
		})
	}
}

func TestWhatFinalReadsShow(t *testing.T) {
	t.Parallel()
	ok := func(process, operations string) string { return deeds(t, "process="+process, operations) }
	halves := script.EDN(t, "0: txn [[:append 0 1] [:append 1 1]] info")
	first, second := ok("1", "txn [[:r 0 nil]] -> [[:r 0 [1]]]"), ok("2", "txn [[:r 1 nil]]")
	for _, c := range []struct {
		rule, history, level string
		code                 int
	}{
		{"a counter may lag before them", ok("0", "add 1") + ok("1", "read 0") + finalReadsEvent + ok("1", "read 1"), "ordered-lag", exitHolds},
		{"a set too", ok("0", "add 1") + ok("1", "read []") + finalReadsEvent + ok("1", "read [1]"), "ordered-lag", exitHolds},
		{"without them a missing element may be late", ok("0", "add 1") + ok("1", "read []"), "ordered-lag", exitUndecided},
		{"an unknown add that was read must stay", script.EDN(t, "0: add 1 info") + ok("1", "read 1") + finalReadsEvent + ok("2", "read 0"), "ordered-lag", exitViolated},
		{"so must all of such a transaction", halves + first + finalReadsEvent + first + second, "serializable", exitViolated},
		{"but it may commit between them", halves + finalReadsEvent + second + first + first, "serializable", exitHolds},
	} {
		if out, code := checkHistory(t, c.history, "", "--require", c.level); code != c.code {
			t.Errorf("%s: exit code %d, want %d:\n%s", c.rule, code, c.code, out)
		}
	}
}

func TestTheHeadlineFollowsTheLog(t *testing.T) {
	t.Parallel()
	log := filepath.Join(t.TempDir(), "log.jsonl")
	if err := os.WriteFile(log, []byte(`{"order":1,"key":"k","value":1}`+"\n"+`{"end":true,"writes":1,"complete":true}`+"\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, history := range []string{
		script.EDN(t, "0: write 2 key=k; 0: write 1 key=k; 0: read 1 key=k"),
		script.EDN(t, "0: write 1 fail key=k; 0: read nil key=k"),
		script.EDN(t, "0: write 1 key=k; 1: write 2 info key=k; 0: read 2 key=k"),
	} {
		for _, policy := range []string{"", "require: {'*': {'*': ordered-lag}}"} {
			if out, code := checkHistory(t, history, policy, "--log", log); code != exitViolated {
				t.Errorf("exit code %d:\n%s", code, out)
			}
		}
	}
}
