package policy

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Epochs that fall were once called dual-leader, and are now a conflict.
func TestAllowanceOfDualLeaderCoversConflictsAmongLeaders(t *testing.T) {
	const epochsFall = `c1 write x b1 version=2; c2 write x b2 version=1; b1 read x b1 version=2;`
	p, err := Parse("policy.yaml", []byte("version: 1\nallow: [{anomaly: dual-leader, reason: known, expires: 2099-01-01}]\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, story string
		model       checker.Model
		want        verdicts.Answer
	}{
		{"epochs fall", epochsFall, checker.Leadership, verdicts.Holds},
		{"versions of a register fall", epochsFall, checker.Register, verdicts.Violated},
		{"another anomaly is not allowed", epochsFall + `b1 read y b7 version=7`, checker.Leadership, verdicts.Violated},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := script.History(t, c.story)
			check := func(paths []string, level verdicts.Level, allowed []verdicts.Kind) (*verdicts.Verdict, error) {
				return checker.Check(t.Context(), h, checker.Options{Model: c.model, Paths: paths, Promise: level, Allowed: allowed})
			}
			v, err := check(nil, verdicts.OrderedLag, nil)
			if err != nil {
				t.Fatal(err)
			}
			ruling := p.Rule(v, Request{Now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), Recheck: check})
			if ruling.Answer != c.want {
				t.Errorf("the answer is %s, want %s", ruling.Answer, c.want)
			}
		})
	}
}
