package migrationtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// The exit codes of the program.
const (
	pass      = 0
	fail      = 1
	undecided = 2
	unusable  = 3
)

// shortDelay spares a test of a broken cluster the usual wait of 45 seconds. A test of a healthy cluster keeps the default.
const shortDelay = "--page-after=8s"

// result is what a test needs of the JSON of a watch, and everything that the watch printed.
type result struct {
	Phase        string
	Rollback     []string
	Hazards      []struct{ Kind string }
	Differences  []difference
	Reservations []struct{ Kind string }
	Causes       []struct{ Text string }
	LostTopics   []kafkameta.SavedTopic   `json:"lost_topics"`
	NextStep     struct{ kafkameta.Step } `json:"next_step"`
	RollbackStep kafkameta.Step           `json:"rollback_step"`
	printed      string
	exitCode     int
}

type difference struct {
	Field, Topic, Class string
	Differing           []string
}

// watchCommand returns a watch by the program that "make build" has built.
func watchCommand(t *testing.T, flags ...string) *exec.Cmd {
	t.Helper()
	program, err := filepath.Abs("../../../bin/stalemate")
	if err != nil {
		t.Fatal(err)
	}
	return exec.CommandContext(t.Context(), program, append([]string{"watch", "kafka"}, flags...)...)
}

// watchOnce runs "watch kafka --once" as a user would, and fails the test unless it exits with a code.
func watchOnce(t *testing.T, wantCode int, flags ...string) result {
	t.Helper()
	jsonFile := filepath.Join(t.TempDir(), "result.json")
	command := watchCommand(t, slices.Concat(flags, []string{"--once", "--report=json=" + jsonFile})...)
	began := time.Now()
	printed, err := command.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	r := result{printed: string(printed), exitCode: command.ProcessState.ExitCode()}
	t.Logf("stalemate watch kafka --once %s (%s)\n%s", strings.Join(flags, " "), time.Since(began).Round(time.Second), printed)
	if r.exitCode != wantCode {
		t.Errorf("the exit code is %d, want %d", r.exitCode, wantCode)
	}
	if r.exitCode == unusable {
		return r
	}
	text, err := os.ReadFile(jsonFile)
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		t.Fatal(err)
	}
	r.printed += string(text)
	return r
}

// watchLikeCron starts twenty watches with --once, which overlap, and fails the test unless each fails or is undecided.
func watchLikeCron(t *testing.T, flags ...string) []result {
	t.Helper()
	results := make([]result, 20)
	var watches sync.WaitGroup
	for i := range results {
		command := watchCommand(t, slices.Concat(flags, []string{"--once"})...)
		watches.Go(func() {
			printed, err := command.CombinedOutput()
			results[i] = result{printed: string(printed), exitCode: command.ProcessState.ExitCode()}
			if results[i].exitCode != fail && results[i].exitCode != undecided {
				t.Errorf("watch %d has ended with %v:\n%s", i+1, err, printed)
			}
		})
		time.Sleep(time.Second)
	}
	watches.Wait()
	t.Logf("the last of the watches printed:\n%s", results[len(results)-1].printed)
	return results
}

func (r result) expectText(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(r.printed, text) {
			t.Errorf("the output lacks %q", text)
		}
	}
}

func (r result) expectPhase(t *testing.T, phase string) {
	t.Helper()
	if r.Phase != phase {
		t.Errorf("the phase is %q, want %q", r.Phase, phase)
	}
}

func (r result) expectHazards(t *testing.T, want ...string) {
	t.Helper()
	var kinds []string
	for _, hazard := range r.Hazards {
		kinds = append(kinds, hazard.Kind)
	}
	if !slices.Equal(kinds, want) {
		t.Errorf("the hazards are %v, want %v", kinds, want)
	}
}

func (r result) expectReservations(t *testing.T, want ...string) {
	t.Helper()
	var kinds []string
	for _, reservation := range r.Reservations {
		kinds = append(kinds, reservation.Kind)
	}
	if !slices.Equal(kinds, want) {
		t.Errorf("the reservations are %v, want %v", kinds, want)
	}
}

// expectCauses checks that the result has one headline for each of some texts, and no other.
func (r result) expectCauses(t *testing.T, want ...string) {
	t.Helper()
	matches := func(cause struct{ Text string }, text string) bool { return strings.Contains(cause.Text, text) }
	if !slices.EqualFunc(r.Causes, want, matches) || strings.Count(r.printed, "FAIL: ") != len(want) {
		t.Errorf("the causes are %q, want %q", r.Causes, want)
	}
}

// remedies returns the printed remedies, each once.
func (r result) remedies() (texts []string) {
	for line := range strings.Lines(r.printed) {
		if text, isRemedy := strings.CutPrefix(strings.TrimSpace(line), "Remedy: "); isRemedy {
			texts = xslices.AppendNew(texts, text)
		}
	}
	return texts
}

// expectNoSafeRemedy checks that the result advises nothing, and says so.
func (r result) expectNoSafeRemedy(t *testing.T) {
	t.Helper()
	if got := r.remedies(); !slices.Equal(got, []string{kafkameta.NoSafeRemedy}) {
		t.Errorf("the remedies are %q", got)
	}
}

// expectCleanPass expects a pass without any reservation.
func expectCleanPass(t *testing.T, flags ...string) {
	t.Helper()
	watchOnce(t, pass, flags...).expectReservations(t)
}

func (r result) expectDifference(t *testing.T, want difference) {
	t.Helper()
	isFound := slices.ContainsFunc(r.Differences, func(d difference) bool {
		return d.Field == want.Field && d.Topic == want.Topic && d.Class == want.Class && slices.Equal(d.Differing, want.Differing)
	})
	if !isFound {
		t.Errorf("the differences are %+v, want %+v among them", r.Differences, want)
	}
}

func (r result) expectNoDivergence(t *testing.T) {
	t.Helper()
	if slices.ContainsFunc(r.Differences, func(d difference) bool { return d.Class == "divergent" }) {
		t.Errorf("copies that are only behind are called divergent: %+v", r.Differences)
	}
}

// startWatch starts a watch without an end. The returned function interrupts it, and returns what it printed.
func startWatch(t *testing.T, flags ...string) (stop func() string) {
	t.Helper()
	var printed bytes.Buffer
	command := watchCommand(t, flags...)
	command.Stdout = &printed
	command.Stderr = &printed
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	return func() string {
		t.Helper()
		if err := errors.Join(command.Process.Signal(os.Interrupt), command.Wait()); err != nil {
			t.Errorf("the watch did not run until it was interrupted: %v", err)
		}
		t.Logf("stalemate watch kafka %s\n%s", strings.Join(flags, " "), &printed)
		return printed.String()
	}
}

func (c *cluster) addrFlag() string { return "--addr=" + strings.Join(c.brokerAddresses(), ",") }

func (c *cluster) zooKeeperFlag() string { return "--zookeeper=" + c.zooKeeperConnect() }

func (c *cluster) controllersFlag() string {
	return "--controllers=" + strings.Join(c.controllerAddresses(), ",")
}

// allCopies returns the flags that name brokers, ZooKeeper and controllers, followed by some more.
func (c *cluster) allCopies(more ...string) []string {
	return append([]string{c.addrFlag(), c.zooKeeperFlag(), c.controllersFlag()}, more...)
}
