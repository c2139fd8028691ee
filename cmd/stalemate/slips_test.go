package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// slipsOf returns every word that differs from a name by one slip.
func slipsOf(name string) (words []string) {
	for i := range len(name) + 1 {
		for _, letter := range "abcdefghijklmnopqrstuvwxyz0123456789-" {
			words = append(words, name[:i]+string(letter)+name[i:])
			if i < len(name) {
				words = append(words, name[:i]+string(letter)+name[i+1:])
			}
		}
		if i < len(name) {
			words = append(words, slices.Repeat([]string{name[:i] + name[i+1:]}, 30)...) // as often as the others
		}
		if i+1 < len(name) {
			words = append(words, slices.Repeat([]string{name[:i] + name[i+1:i+2] + name[i:i+1] + name[i+2:]}, 30)...)
		}
	}
	return words
}

func printed[T fmt.Stringer](all []T) (names []string) {
	for _, one := range all {
		names = append(names, one.String())
	}
	return names
}

func plainly[S ~string](all []S) (names []string) {
	for _, one := range all {
		names = append(names, string(one))
	}
	return names
}

// setsOfNames returns the sets from which a user chooses a name.
func setsOfNames() [][]string {
	var faults []string
	for _, f := range nemesis.Catalog(nemesis.Settings{}) {
		faults = append(faults, f.Name())
	}
	sets := [][]string{faults, plainly(verdicts.Levels()), plainly(verdicts.Kinds()), printed(checker.Models()), vocab.RoleNames(), own.Keys()}
	for _, s := range experiment.Systems() {
		for _, w := range s.Describe().Workloads {
			var paths []string
			for _, p := range w.Paths {
				paths = append(paths, p.Name)
			}
			sets = append(sets, paths)
		}
	}
	walk(newRoot(), func(c *cobra.Command) {
		var commands, flags []string
		for _, sub := range c.Commands() {
			commands = append(commands, sub.Name())
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			flags = append(flags, f.Name)
			if s, ok := f.Value.(systems.Setting); ok {
				sets = append(sets, s.Of)
			}
		})
		sets = append(sets, commands, flags)
	})
	slices.SortFunc(sets, slices.Compare)
	return slices.CompactFunc(sets, slices.Equal)
}

func TestASlipInAnyNameGetsOneSuggestion(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	tries := scale.Count(t, 10)
	for _, known := range setsOfNames() {
		for _, name := range known {
			slips := slipsOf(name)
			for range tries {
				word := slips[rng.IntN(len(slips))]
				if len(name) == 1 || slices.Contains(known, word) {
					continue
				}
				// Another name may be just as near.
				meant := suggest.Closest(word, known)
				if meant != name && (meant == "" || !slices.Contains(slipsOf(strings.ToLower(meant)), strings.ToLower(word))) {
					t.Errorf("%q for %q gets the suggestion %q", word, name, meant)
				}
			}
		}
	}
}

func TestTheCommandSuggestsOneName(t *testing.T) {
	t.Parallel()
	const system = "name: mine\nprocesses: {n1: 'true'}\nclient: cat\n"
	for _, test := range []struct{ line, file, meant string }{
		{"run zookeeper --faults isolate-leder", "", "isolate-leader"},
		{"run zookeeper --faults kill,partiton", "", "partition"},
		{"hunt etcd --faults puase-node", "", "pause-node"},
		{"run zookeeper --schedule FILE", "at 1s for 1s kill-laeder", "kill-leader"},
		{"run zookeeper --schedule FILE", "at 1s await elcetion", "election"},
		{"run ectd", "", "etcd"},
		{"clean ectd", "", "etcd"},
		{"run zookeeper --read gte", "", "get"},
		{"run zookeeper --workload regsiter", "", "register"},
		{"run zookeeper --on dokcer", "", "docker"},
		{"run zookeeper --engine fsat", "", "fast"},
		{"run zookeeper --fualts kill", "", "--faults"},
		{"run push --trouble strom", "", "storm"},
		{"run kraft --guards-off quorum-confrim", "", "quorum-confirm"},
		{"run FILE", system + "fualts: kill", "faults"},
		{"run FILE", system + "reads: {any: none}\nfaults: kill-ndoe", "kill-node"},
		{"run FILE", system + "reads: {any: orderd-lag}", "ordered-lag"},
		{"run FILE", system + "faults: [{name: a, braek: b}]", "break"},
		{"run FILE", system + "reads: {any: none}\nworkload: regsiter", "register"},
		{"check HISTORY --require linearisable", "", "linearizable"},
		{"check HISTORY --function read=raed", "", "read"},
		{"check HISTORY --model regsiter", "", "register"},
		{"check HISTORY --format kafka-log", "", "kafka-logs"},
		{"check HISTORY --report juint=x", "", "junit"},
		{"check HISTORY --mapping FILE", "feild: {key: k}", "field"},
		{"check HISTORY --mapping FILE", "field: {vlaue: v}", "value"},
		{"check HISTORY --policy FILE", "version: 1\nrequier: {}", "require"},
		{"check HISTORY --policy FILE", "version: 1\nallow: [{anomaly: stael}]", "stale"},
	} {
		file := filepath.Join(t.TempDir(), "file.yaml")
		if err := os.WriteFile(file, []byte(test.file), 0o600); err != nil {
			t.Fatal(err)
		}
		args := strings.Fields(test.line)
		for i := range args {
			args[i] = strings.NewReplacer("FILE", file, "HISTORY", "../../examples/stale-leader.jsonl").Replace(args[i])
		}
		if out, code := stalemate(t, "", args...); code != exitUsage || !strings.HasSuffix(out, " did you mean "+test.meant+"?\n") {
			t.Errorf("stalemate %s with %q: exit code %d, %s", test.line, test.file, code, out)
		}
	}
}

func TestALongListGivesWayToACommandThatPrintsIt(t *testing.T) {
	t.Parallel()
	for line, name := range map[string]string{
		"run zookeeper --faults xyzzy":                            "power-loss",
		"check x --require xyzzy":                                 "snapshot-isolation",
		"check x --model xyzzy":                                   "list-append",
		"check ../../examples/stale-leader.jsonl --field xyzzy=a": "outcome",
	} {
		out, _ := stalemate(t, "", strings.Fields(line)...)
		see := regexp.MustCompile(`see "stalemate (.*)"\n$`).FindStringSubmatch(out)
		if see == nil {
			t.Fatalf("stalemate %s: %s", line, out)
		}
		if list, code := stalemate(t, "", strings.Fields(see[1])...); code != exitHolds || !strings.Contains(list, name) {
			t.Errorf("stalemate %s: exit code %d, no %s in\n%s", see[1], code, name, list)
		}
	}
	for page, name := range map[string]string{"settings": "fault-every", "anomalies": "regress", "guards": "Guards of kraft"} {
		if list, code := stalemate(t, "", "help", page); code != exitHolds || !strings.Contains(list, name) {
			t.Errorf("stalemate help %s: exit code %d, no %s in\n%s", page, code, name, list)
		}
	}
}

// A policy may name systems and paths that a run does not have, so these slips get only a note.
func TestAPolicyNotesASlipInASystemOrAPath(t *testing.T) {
	t.Parallel()
	run := recorded(t, allHeld).Dir
	for require, meant := range map[string]string{"{zookeper: {get: none}}": "zookeeper", "{zookeeper: {gte: none}}": "get"} {
		file := filepath.Join(t.TempDir(), "policy.yaml")
		if err := os.WriteFile(file, []byte("version: 1\nrequire: "+require), 0o600); err != nil {
			t.Fatal(err)
		}
		out, _ := stalemate(t, "", "check", run, "--policy", file)
		if !strings.Contains(strings.Join(strings.Fields(out), " "), "not checked; did you mean "+meant+"?") {
			t.Errorf("%s: %s", require, out)
		}
	}
}

func TestARunRecordsTheUsualNameOfAFault(t *testing.T) {
	t.Parallel()
	store := runtest.Store(t)
	if out, code := stalemate(t, "", "run", "kraft", "--faults", "partition-leader", "--time", "10s", "--store", store); code != exitHolds {
		t.Fatalf("exit code %d, %s", code, out)
	}
	for _, name := range []string{runs.InfoFile, runs.HistoryFile} {
		text, err := os.ReadFile(filepath.Join(store, "latest", name))
		if err != nil || !strings.Contains(string(text), "isolate-leader") || strings.Contains(string(text), "partition-leader") {
			t.Errorf("%s: %v, %.2000s", name, err, text)
		}
	}
}
