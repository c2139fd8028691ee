package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// The tests in this file require that a result agrees with itself. Their oracle reads only the program's outputs and the
// history, and shares no code with what chooses, tells or counts.
//
//   - agreement_parts_test.go: the headline, advice, story, picture and proof are about the same node, key, operation
//     and period, and each format says the same.
//   - agreement_figures_test.go: each figure is the one that a simple computation gets from the history.
//
// No simple computation gives these figures, so they are at most compared between the formats:
//
//   - stale reads, unless the history is of registers whose order of writes is known, and "p99" and "versions";
//   - lost writes, unless a complete log of registers or the final reads of a set decide them;
//   - overlaps of leaders, how long clients waited, records behind, and the counts of anomalies;
//   - which faults took effect, which failures were harmless, and whether there were more outages;
//   - the counts of operations on queues, locks and logs of messages;
//   - the times of steps other than a write, a read of a number or an epoch, a fault and a takeover. For example,
//     "b1 applied a late push" comes from a node's trace.
//
// Results on the logs of servers, on merged files and on names that must be escaped are not judged.

// judgeOutputs returns an oracle that has made all its comparisons.
func judgeOutputs(t *testing.T, all outputs, h *plainHistory) *oracle {
	t.Helper()
	o := &oracle{screen: screenOf(t, all), outputs: all, history: h, applied: map[string]int{}}
	o.checkParts()
	o.checkFigures()
	o.checkFormats()
	return o
}

// agreementTally counts the results that a test has judged, and the comparisons of each rule.
type agreementTally struct {
	results int
	applied map[string]int
}

// newAgreementTally returns a tally that fails the test if some rules never applied. The rules find their figures by
// the words around them, so new words would otherwise switch them off unnoticed.
func newAgreementTally(t *testing.T, requiredRules ...string) *agreementTally {
	tally := &agreementTally{applied: map[string]int{}}
	t.Cleanup(func() {
		t.Logf("%d results, with the comparisons %v", tally.results, tally.applied)
		for _, rule := range append(requiredRules, "same in text") {
			if tally.applied[rule] == 0 && !t.Skipped() {
				t.Errorf("the rule %q never applied; if the result has new words, change the rule's pattern", rule)
			}
		}
	})
	return tally
}

func (tally *agreementTally) requireAgreement(t *testing.T, name string, all outputs, h *plainHistory) {
	t.Helper()
	o := judgeOutputs(t, all, h)
	tally.results++
	for rule, count := range o.applied {
		tally.applied[rule] += count
	}
	var lines []string
	for _, d := range o.disagreements {
		lines = append(lines, "disagreement on "+d.rule+": "+d.detail)
	}
	if len(lines) > 0 {
		t.Errorf("%s:\n%s\n\n%s\npicture: %q", name, strings.Join(lines, "\n"), all["text"], o.picture)
	}
}

// check runs the command check on a file or a run, and requires that its result agrees with itself. It passes over an
// input that the command refuses, or that the oracle cannot read.
func (tally *agreementTally) check(t *testing.T, name, source string, flags ...string) {
	t.Helper()
	all := outputsOf(t, append([]string{"check", source}, flags...)...)
	if all == nil {
		return
	}
	if h := plainHistoryOf(t, source, flags); h != nil && h.hasPrintableNames() {
		tally.requireAgreement(t, name+" "+strings.Join(flags, " "), all, h)
	}
}

// unpackedCopyOfRun returns a copy of a run's folder, since check writes to it. The history may have been compressed.
func unpackedCopyOfRun(t *testing.T, run string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(run)); err != nil {
		t.Fatal(err)
	}
	packed, err := os.ReadFile(filepath.Join(dir, "history.jsonl.gz"))
	if err != nil {
		return dir
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	history, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir, "history.jsonl", string(history))
	return dir
}

// flagsOfInput are the flags of check that say how to read a file, and have a value.
var flagsOfInput = []string{
	"--format", "--clock-error", "--duration-unit", "--field", "--function", "--ignore", "--leader-per", "--mapping",
	"--offset-reset", "--order", "--returns", "--skip", "--time-unit", "--word",
}

// plainHistoryOf reads a run or a file. The command convert brings it into stalemate's own format. It returns nil if
// that is not possible, as for the logs of servers and for merged files.
func plainHistoryOf(t *testing.T, source string, flags []string) *plainHistory {
	t.Helper()
	log := ""
	if file, err := os.Stat(source); err == nil && file.IsDir() {
		log = filepath.Join(source, "log.jsonl")
		source = filepath.Join(source, "history.jsonl")
	}
	dir := t.TempDir()
	args := []string{"convert", source, "-o", filepath.Join(dir, "history.jsonl")}
	for n, flag := range flags {
		switch {
		case slices.Contains(flagsOfInput, flag):
			args = append(args, flag, flags[n+1])
		case flag == "--keyed":
			args = append(args, flag)
		case flag == "--merge":
			return nil
		case flag == "--log":
			log = flags[n+1]
		}
	}
	if _, code := stalemate(t, "", args...); code != exitHolds {
		return nil
	}
	logText, _ := os.ReadFile(log) // most histories have none
	return newPlainHistory(t, fileIn(t, dir, "history.jsonl"), string(logText))
}

// realRuns has a short run of each real system.
var realRuns = map[string]string{
	"etcd":      "testdata/real-runs/etcd",
	"kafka":     "testdata/real-runs/kafka",
	"nats":      "testdata/real-runs/nats",
	"postgres":  "testdata/real-runs/postgres",
	"redis":     "testdata/real-runs/redis",
	"zookeeper": "testdata/stored/148db75/zookeeper",
}

func TestResultsOfRealRunsAgreeWithThemselves(t *testing.T) {
	t.Parallel()
	tally := newAgreementTally(t,
		"order of the story", "node in the story", "node in the picture", "node in the proof", "key in the story",
		"key in the picture", "key in the proof", "operation in the story", "operation in the picture", "operation in the proof",
		"path of the proof", "period of the picture", "period of the proof", "a failure has a proof", "times of the proof",
		"writes of a run", "faults", "changes of leader", "stale reads of a path", "maximum age of a path",
		"stale reads of a step", "age of a step", "acknowledged writes", "lost writes", "example of a lost write",
		"length of an outage", "time of a write", "time of a fault", "time of a takeover",
		"table in json", "table in markdown")
	for system, run := range realRuns {
		all, h := resultOfRun(t, run)
		tally.requireAgreement(t, system, all, h)
	}
}

func resultOfRun(t *testing.T, run string) (outputs, *plainHistory) {
	t.Helper()
	dir := unpackedCopyOfRun(t, run)
	all := outputsOf(t, "check", dir)
	if all == nil {
		t.Fatal(run, "gave no result")
	}
	return all, plainHistoryOf(t, dir, nil)
}

func TestResultsOfStoredRunsAgreeWithThemselves(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	tally := newAgreementTally(t)
	for _, pattern := range []string{"real-runs/*", "stored/*/*", "stored/*/*/run", "stored/*/*/runs/*", "stored/*/*/hunt/runs/*", "store/*/*", "tutorial/*/*"} {
		files, _ := filepath.Glob(filepath.Join("testdata", pattern, "run.json"))
		for _, file := range files {
			dir := unpackedCopyOfRun(t, filepath.Dir(file))
			tally.check(t, file, dir)
			tally.check(t, file, dir, "--require", "linearizable")
		}
	}
}

func TestTheOracleRefusesTamperedResults(t *testing.T) {
	t.Parallel()
	// Kafka's result is a stale leader, b2 of t-1. Redis's is a lost write of k2.
	for system, tamperings := range map[string][]struct{ format, was, is, rule string }{
		"kafka": {
			{"html", `leader b2`, "leader b1", "node in the story"},
			{"html", `leader b2`, "leader b1", "node in the proof"},
			{"html", `of t-1`, "of t-0", "key in the proof"},
			{"html", `(<text[^>]*>[^<]*)b2`, "${1}b1", "node in the picture"},
			{"text", `19(\s+stale)`, "20$1", "stale reads of a step"},
			{"text", `4014(\s+ms)`, "22000$1", "age of a step"},
			{"text", `19/72`, "18/72", "stale reads of a path"},
			{"text", `82 writes`, "83 writes", "writes of a run"},
			{"text", `1 change`, "2 changes", "changes of leader"},
			{"text", `1 of 1 took`, "2 of 2 took", "faults"},
			{"text", `  3\.3 s`, "  2.3 s", "time of a fault"},
			{"text", `  3\.3 s`, "  9.9 s", "order of the story"},
			{"text", `14\.7 s to 18\.8 s`, "10.7 s to 12.8 s", "period of the proof"},
			{"markdown", `19/72`, "18/72", "table in markdown"},
			{"junit", `4014 ms`, "4015 ms", "same in junit"},
			{"sarif", `4014 ms`, "4015 ms", "same in sarif"},
		},
		"redis": {
			{"html", `33 of 159`, "34 of 159", "lost writes"},
			{"html", `33 of 159`, "33 of 160", "acknowledged writes"},
			{"html", `k2 to 41`, "k2 to 7", "operation in the proof"},
			// Event 0 is a write of k0.
			{"text", `(?m)^ +\d+(  .*)k2`, "    0${1}k0", "key of the proof in the story"},
			{"text", `\nverdict `, "\nalso    33 of 159 acknowledged writes are lost\nverdict ", "also is new"},
			{"text", `(?m)^ +event  `, "", "a failure has a proof"},
		},
	} {
		honest, h := resultOfRun(t, realRuns[system])
		before := judgeOutputs(t, honest, h)
		for _, tampering := range tamperings {
			tampered := maps.Clone(honest)
			tampered[tampering.format] = regexp.MustCompile(tampering.was).ReplaceAllString(honest[tampering.format], tampering.is)
			breaksRule := func(c failedComparison) bool {
				return c.rule == tampering.rule && !slices.Contains(before.disagreements, c)
			}
			if !slices.ContainsFunc(judgeOutputs(t, tampered, h).disagreements, breaksRule) {
				t.Errorf("%s: the oracle accepts %+v in:\n%s", system, tampering, honest["text"])
			}
		}
	}
}

func TestResultsOfRandomHistoriesAgreeWithThemselves(t *testing.T) {
	t.Parallel()
	tally := newAgreementTally(t, "operations", "reads")
	for seed := range uint64(scale.Count(t, 500)) {
		r := rand.New(rand.NewPCG(seed, 0))
		args := randomCheck(t, r)
		tally.check(t, fmt.Sprint("randomCheck, seed ", seed), args[1], args[2:]...)

		drawn := drawRun(r)
		tally.checkTexts(t, fmt.Sprint("drawRun, seed ", seed), drawn.history, drawn.log, r)

		run := asyncstore.Simulate(seed)
		story := run.Render(anyOf(r, run.Recorded, asyncstore.AllEvidence))
		tally.checkTexts(t, fmt.Sprint("asyncstore, seed ", seed), script.JSONL(t, story.Steps...), story.Log, r)
	}
}

// checkTexts checks a history and its log, which may be empty, with random requirements.
func (tally *agreementTally) checkTexts(t *testing.T, name, history, log string, r *rand.Rand) {
	t.Helper()
	dir := folderWith(t, map[string]string{"history.jsonl": history, "log.jsonl": log})
	flags := []string{"--require", anyOf(r, "linearizable", "ordered-lag", "none")}
	flags = append(flags, anyOf(r, nil, []string{"--fail-on", "stale-leader"}, []string{"--fail-on", "lost-writes,divergence"})...)
	if log != "" {
		flags = append(flags, "--log", filepath.Join(dir, "log.jsonl"))
	}
	tally.check(t, name, filepath.Join(dir, "history.jsonl"), flags...)
}

func TestResultsOfSimulationsAgreeWithThemselves(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	tally := newAgreementTally(t, "accepted moves", "stale reads of a step", "operation in the proof", "time of a read", "node of the trouble")
	troubles := []string{"write-then-crash", "lost-push", "reordered-push", "failover-skew", "zombie-controller", "cut-off-leader", "storm", "none"}
	for _, system := range []string{"push", "kraft"} {
		for _, trouble := range troubles {
			for n := range scale.Count(t, 10) {
				store := runtest.Store(t)
				command := fmt.Sprintf("run %s --trouble %s --seed %d --partitions 3 --time 14s --settle 6s", system, trouble, 7+n)
				all := outputsOf(t, append(strings.Fields(command), "--store", store)...)
				if all == nil {
					t.Fatal(command, "gave no result")
				}
				tally.requireAgreement(t, command, all, plainHistoryOf(t, filepath.Join(store, "latest"), nil))
			}
		}
	}
}

// isSmallFile leaves out the histories of the corpus whose check takes long.
func isSmallFile(path string) bool {
	const maxSize = 100_000
	const maxCompressedSize = 10_000
	file, err := os.Stat(path)
	if err != nil || file.IsDir() {
		return false
	}
	return file.Size() <= maxCompressedSize || (file.Size() <= maxSize && filepath.Ext(path) != ".gz")
}

func TestResultsOfTheCorpusAgreeWithThemselves(t *testing.T) {
	needs.Declare(t, needs.Corpus, needs.Slow)
	folder, err := filepath.Abs(corpus)
	if err != nil {
		t.Fatal(err)
	}
	manifests, _ := filepath.Glob(filepath.Join(folder, "*", "MANIFEST.tsv"))
	if len(manifests) == 0 {
		t.Skip("needs the corpus")
	}
	tally := newAgreementTally(t, "operations", "reads", "node of the advice", "time of the advice", "time of the headline", "also is new")
	checked := map[string]bool{}
	for _, manifest := range manifests {
		hasFlags := strings.HasPrefix(fileIn(t, "", manifest), "file\tflags\t")
		t.Chdir(filepath.Dir(manifest)) // the flags name files beside it
		for n, row := range rowsOf(manifest) {
			checked[row[0]] = true
			switch {
			case !isSmallFile(row[0]):
			case hasFlags:
				tally.check(t, row[0], row[0], strings.Fields(row[1])...)
			case n%4 == 0: // a sample of the many transactions
				tally.check(t, row[0], row[0])
			}
		}
	}
	others, _ := filepath.Glob(filepath.Join(folder, "*", "*.jsonl*"))
	for _, file := range others {
		if !checked[file] && isSmallFile(file) {
			tally.check(t, file, file)
		}
	}
}
