package checker_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// afterFailover is a history in which n1 is cut off, and n2 has changed x but not y.
const afterFailover = `0s n1 leads epoch=1; 1s n1 write x 1; 1.5s n1 write y 5; 2s start-isolate n1
	3s n2 leads epoch=2; 4s n2 write x 2; `

func TestOnlyAReadOfAChangedKeyTestsAnOldLeader(t *testing.T) {
	const end = "; 7s stop-isolate n1; 7.5s n1 resigns earliest=7.4s; 8s n1 read x 2"
	for reads, want := range map[string]checker.Answer{
		"5s n1 read y 5":                                              checker.Violated,
		"5s n1 read x 1 fail":                                         checker.Holds,
		"5s n1 read y 5; 6s n2 write y 6":                             checker.Violated,
		"5s n2 write y 6; 6s n1 read y nil fail":                      checker.Holds,
		"5s n2 write y 6 info; 5.5s n2 read y 6; 6s n1 read y 5 fail": checker.Holds,
		"5s n2 write y 6 fail; 6s n1 read y 5":                        checker.Violated,
	} {
		h := script.History(t, afterFailover+reads+end)
		v := verdictWithoutPromise(t, h)
		if got, why, _ := v.JudgeLeaders(verdicts.AboutUntested, 0); got != want {
			t.Errorf("%s: %s, since %s", reads, got, why)
		}
		if isAccepted := checktest.NewLeaderVerifier(t, h).CanForgeTest(); isAccepted && want != checker.Holds {
			t.Errorf("%s: the verifier accepts some citation: %v", reads, isAccepted)
		}
	}
}

func TestAnOldLeaderThatKeepsItsRoleMustBeAsked(t *testing.T) {
	const end = "; 30s n1 claims; 31s n1 resigns earliest=30s; 40s stop-isolate n1; 41s n1 read x 2"
	for _, test := range []struct {
		reads string
		limit time.Duration
		want  checker.Answer
	}{
		{"4.3s n1 read x 1", time.Second, checker.Undecided},
		{"4.3s n1 read x 1", time.Minute, checker.Holds},
		{"4.3s n1 read x 1; 20s n1 read x nil fail", time.Second, checker.Undecided},
		{"4.3s n1 read x 1; 4.5s n1 read x nil fail", time.Second, checker.Holds},
		{"4.3s n1 read x nil fail", time.Second, checker.Holds},
	} {
		v := verdictWithoutPromise(t, script.History(t, afterFailover+test.reads+end))
		if got, why, _ := v.JudgeLeaders(verdicts.AboutOverlap, test.limit); got != test.want {
			t.Errorf("%s, within %v: %s, since %s", test.reads, test.limit, got, why)
		}
	}
}

func TestAnAnswerAsLeaderIsNoSignThatItsNodeStopped(t *testing.T) {
	v := verdictWithoutPromise(t, script.History(t, `1s n1 read x nil said-role=leader said-epoch=1
		4s n2 write x 1 said-role=leader said-epoch=2; 5s n2 write x 2 said-role=leader said-epoch=2
		30s n1 read x 1 said-role=leader said-epoch=1`))
	if got, why, _ := v.JudgeLeaders(verdicts.AboutOverlap, time.Minute); got != checker.Undecided {
		t.Errorf("%s, since %s", got, why)
	}
}

func TestADivergenceHidesWhetherALateReadWasStale(t *testing.T) {
	v := verdictWithoutPromise(t, script.History(t, `0s a leads; 1s a add 1; 2s start-isolate a; 4s b leads; 5s a add 2; 6s a read #{1 2}
		7s a resigns; 8s stop-isolate a; 9s b add 3; 10s b read #{1 3}`))
	if got, why, _ := v.JudgeLeaders(verdicts.AboutStaleLeader, 0); got != checker.Undecided || !strings.Contains(why, "fix the divergence first") {
		t.Errorf("%s, since %s", got, why)
	}
}

// The checks find no first write here, since it timed out, and appends do not show which write a read returned.
func TestNoLimitHoldsForAnOldLeaderThatOnlyTheVerifierSeesGoingOn(t *testing.T) {
	v := verdictWithoutPromise(t, script.History(t, `1s a append x "1." said-role=leader said-epoch=1; 2s start-isolate a
		3s c read x "1." said-role=follower said-epoch=2; 4s b append x "2." info; 5s b read x "1.2." said-role=leader said-epoch=2
		6s a read x "1." said-role=leader said-epoch=1`))
	if got := policy.Measure(checker.Requirement{About: verdicts.AboutOverlap, Limit: time.Minute}, v); got != checker.Undecided {
		t.Errorf("got %s", got)
	}
}

func TestARefusedBoundOnOutagesIsUndecided(t *testing.T) {
	v := verdictWithoutPromise(t, script.History(t, "write 1; read 1"))
	if _, wasAsked := v.Verification(verdicts.AboutOutages); !wasAsked || v.LimitOutages(time.Second).Kept != checker.Holds {
		t.Fatalf("%+v", v.Facts)
	}
	v.Facts.Verifications = []verdicts.Verification{{About: verdicts.AboutOutages, Refusal: "refused"}}
	if got := v.LimitOutages(time.Second); got.Kept != checker.Undecided {
		t.Errorf("%+v", got)
	}
}

// verdictWithoutPromise also fails the test if the verifier refuses any claim.
func verdictWithoutPromise(t *testing.T, h *histories.History) *checker.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.None})
	if err != nil {
		t.Fatal(err)
	}
	if refusals := checktest.Refusals(v); len(refusals) > 0 {
		t.Errorf("%q", refusals)
	}
	return v
}

// recordedHistories returns the files of stored runs, of examples, and of the parts of the corpus that have leaders.
func recordedHistories() (paths []string) {
	const maxSize = 4 << 20
	roots := []string{filepath.Join("..", "cmd", "stalemate", "testdata", "stored"), filepath.Join("..", "examples")}
	for _, pattern := range []string{"stored", "live-*", "verdicts*", "review-*", "own-clusters"} {
		folders, _ := filepath.Glob(filepath.Join("..", "..", "shared", "corpus", pattern)) // the patterns are valid
		roots = append(roots, folders...)
	}
	for _, root := range roots {
		_ = filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error { // the corpus may be missing
			isHistory := slices.Contains([]string{".jsonl", ".csv"}, filepath.Ext(strings.TrimSuffix(path, ".gz")))
			if info, err := os.Stat(path); err == nil && isHistory && info.Size() < maxSize {
				paths = append(paths, path)
			}
			return nil
		})
	}
	return paths
}

func TestTheVerifierOfLeadersAndOutagesOnRecordedHistories(t *testing.T) {
	needs.Declare(t, needs.Slow)
	const maxOperationsToForge = 500
	confirmed := map[verdicts.About]int{}
	accepted := map[verdicts.About]int{}
	forged := map[verdicts.About]int{}
	for _, path := range recordedHistories() {
		file, err := formats.ReadFile(t.Context(), path, convert.Options{})
		if err != nil {
			continue
		}
		v, err := checker.Check(t.Context(), file.History, checker.Options{Promise: checker.None, Timeout: 5 * time.Second})
		if err != nil || v.Election != nil {
			continue
		}
		for _, verification := range v.Facts.Verifications {
			confirmed[verification.About]++
		}
		if refusals := checktest.Refusals(v); len(refusals) > 0 {
			t.Errorf("%s: %q", path, refusals)
		}
		if len(file.History.Operations) > maxOperationsToForge {
			continue
		}
		verifier := checktest.NewLeaderVerifier(t, file.History)
		if verifier == nil {
			continue
		}
		for about, isAccepted := range map[verdicts.About]func() bool{
			verdicts.AboutStaleLeader: verifier.CanForgeNoStaleLeader,
			verdicts.AboutOverlap:     func() bool { return verifier.CanForgeOverlap(time.Second) },
			verdicts.AboutUntested:    verifier.CanForgeTest,
		} {
			if answer, why, assumes := v.JudgeLeaders(about, time.Second); answer == checker.Violated {
				forged[about]++
				if !isAccepted() {
					continue
				}
				accepted[about]++
				if assumes == 0 { // the verifier uses no assumption against a pass
					t.Errorf("%s: a forged pass of %s is accepted, although %s", path, about, why)
				}
			}
		}
	}
	t.Logf("confirmed: %v; forged: %v; of these accepted: %v", confirmed, forged, accepted)
}
