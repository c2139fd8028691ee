package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// copyOfSample copies a folder of the corpus, and returns the copy.
func copyOfSample(t *testing.T, folder string) string {
	t.Helper()
	needs.Declare(t, needs.Corpus)
	from := filepath.Join(corpus, folder)
	if _, err := os.Stat(from); err != nil {
		t.Skip("no corpus:", err)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// explanations returns the texts of a verdict that may name a fault as a cause.
func explanations(v *verdicts.Verdict) (texts []string) {
	for _, e := range v.Episodes {
		texts = append(texts, e.Text)
	}
	for _, part := range v.Parts() {
		for _, a := range part.Anomalies {
			texts = append(texts, a.Text)
		}
	}
	return texts
}

func TestARestartIsNotALoss(t *testing.T) {
	t.Parallel()
	out, code := stalemate(t, "", "check", filepath.Join(copyOfSample(t, "own-clusters/first-try"), "restart-is-not-loss.jsonl"))
	out = strings.Join(strings.Fields(out), " ")
	if code != exitViolated || strings.Contains(out, "to be lost") || !strings.Contains(out, "n2 was killed. 1.4 s n2 had gone back: it had k = 1. 2.0 s n2 was right about k again") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestAPauseIsNotBlamedForAPowerLoss(t *testing.T) {
	needs.Declare(t, needs.Servers, needs.Long)
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	t.Chdir(copyOfSample(t, "own-clusters/first-try"))
	out, code := stalemate(t, "", "run", "blames-wrong-fault.yaml", "--schedule", "blames-wrong-fault.txt", "--store", "store")
	if code != exitViolated {
		t.Fatalf("exit code %d: %s", code, out)
	}
	v := readVerdict(t, "store/latest")
	if f := v.Episodes[0].Fault; f == nil || f.Name != "torn-power-loss-all" || strings.Contains(strings.Join(explanations(v), " "), "pause") {
		t.Error(strings.Join(explanations(v), "\n"))
	}
}

func TestALaterPowerLossIsNotBlamedForAnUncleanElection(t *testing.T) {
	needs.Declare(t, needs.Servers, needs.Long)
	t.Chdir(copyOfSample(t, "planted-isr"))
	if out, err := exec.Command("go", "build").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	// b3 has several seconds to leave the ISR, and is the only broker for several more.
	const schedule = "at 500ms for 5s isolate-node b3\nat 4s for 5s kill-node b1 b2\nat 14s for 100ms power-loss-node b1 b2 b3\n"
	if err := os.WriteFile("later.txt", []byte(schedule), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("BUG", "unclean")
	out, code := stalemate(t, "", "run", "isr.yaml", "--schedule", "later.txt", "--settle", "3s", "--op-timeout", "1s", "--time", "16s", "--store", "store")
	if (code == exitHolds || code == exitUndecided) && !electedB3OutsideTheISR(t, "store/latest/nodes/c/server.log") {
		t.Fatalf("the bad election did not take place: %s", out)
	}
	if code != exitViolated {
		t.Fatalf("exit code %d: %s", code, out)
	}
	texts := strings.Join(explanations(readVerdict(t, "store/latest")), "\n")
	if strings.Contains(texts, "power") || !strings.Contains(texts, "kill-node") {
		t.Error(texts)
	}
}

// electedB3OutsideTheISR reports whether the controller of the sample planted-isr made b3 the leader while b3 was not
// in sync.
func electedB3OutsideTheISR(t *testing.T, controllerLog string) bool {
	t.Helper()
	states := regexp.MustCompile(`leader "(\w*)", ISR \[(.*)\]`).FindAllStringSubmatch(fileIn(t, ".", controllerLog), -1)
	if len(states) == 0 {
		t.Fatalf("%s names no leader", controllerLog)
	}
	for i, state := range states[1:] {
		leader := state[1]
		previousISR := states[i][2]
		if leader == "b3" && !strings.Contains(previousISR, "b3") {
			return true
		}
	}
	return false
}

func TestOnlyMessagesToABrokerSetItBack(t *testing.T) {
	t.Parallel()
	receivers := regexp.MustCompile(`delay-message c\d (b\d)`)
	for _, flags := range [][]string{{"--seed", "1", "--time", "12s"}, {"--seed", "7"}} {
		store := runtest.Store(t)
		out, code := stalemate(t, "", append([]string{"run", "push", "--trouble", "reordered-push", "--store", store}, flags...)...)
		if code != exitViolated {
			t.Fatalf("exit code %d: %s", code, out)
		}
		anomalies := readVerdict(t, filepath.Join(store, "latest")).Paths["broker"].Anomalies
		setbacks := slices.DeleteFunc(anomalies, func(a verdicts.Anomaly) bool { return a.Kind != verdicts.KindRegress })
		if len(setbacks) == 0 {
			t.Errorf("%v: no broker went back", flags)
		}
		for _, a := range setbacks {
			named := receivers.FindAllStringSubmatch(a.Text, -1)
			if len(named) == 0 || slices.ContainsFunc(named, func(m []string) bool { return m[1] != a.Node }) || toys.CauseOf(&a) != toys.CauseOutOfOrder {
				t.Errorf("%v: %s: %s", flags, a.Text, a.Cause)
			}
		}
	}
}
