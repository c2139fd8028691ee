package hunt

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestAPlayRequiresWhatTheTrialRequired(t *testing.T) {
	const policy = "version: 1\nmax-outage: 3s\n"
	h := fake(t.TempDir(), planted)
	play := h.play
	h.play = func(ctx context.Context, trial Trial, patient bool) (trialOutcome, error) {
		o, err := play(ctx, trial, patient)
		o.required = &runs.Required{FailOn: []string{"untested", "stale-leader"}, MaxOverlap: time.Second, Policy: "gone.yaml", PolicyText: policy}
		return o, err
	}
	_, err := h.Run(t.Context())
	must(t, err)
	s, err := Merge(t.TempDir(), []string{h.Dir})
	must(t, err)
	f := s.Findings[0]
	const want = "--schedule=schedule.txt --fail-on=stale-leader --max-overlap=1s --policy=schedule.policy.yaml\n"
	if report := s.markdownReport(f, ""); !strings.Contains(report, want) || !strings.Contains(report, policy) {
		t.Errorf("expected %q and the policy in\n%s", want, report)
	}
	if kept, err := os.ReadFile(filepath.Join(s.findingDir(f), "schedule.policy.yaml")); string(kept) != policy {
		t.Errorf("the kept policy is %q: %v", kept, err)
	}
}
