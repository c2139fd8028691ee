package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

func TestComparisonsThatAreRefusedBeforeAnythingStarts(t *testing.T) {
	t.Parallel()
	tests := []struct {
		rule string
		args []string
		want string
	}{
		{"a place that is none", []string{"--on=moon"}, "expected sim, local or docker"},
		{"a system that is none", []string{"--on=local", "--systems=consul"}, `no system "consul" --on local: expected zookeeper, `},
		{"a fault that is none", []string{"--on=local", "--faults=flood"}, `"flood"`},
		{"no fault at all", []string{"--on=local", "--faults=none"}, "at least one fault"},
		{"a trouble that is none", []string{"--on=local", "--trouble=lost-posh"}, "did you mean lost-push?"},
		{"a trouble that no system can have", []string{"--on=local", "--trouble=lost-push", "--systems=etcd"}, "etcd: "},
		{"a guard that is none", []string{"--on=local", "--guards-on=luck"}, `has a guard "luck"`},
		{"a trouble that only the simulator has", []string{"--on=local", "--trouble=storm"}, "--trouble storm works only with --on sim"},
		{"a trouble beside faults", []string{"--on=local", "--trouble=lost-push", "--faults=none"}, "cannot be used together"},
		{"no run at all", []string{"--on=local", "--seeds=0"}, "expected at least 1"},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			store := filepath.Join(runtest.Store(t), "store")
			out, code := stalemate(t, "", append([]string{"compare", "--store", store}, test.args...)...)
			if code != exitUsage || !strings.Contains(out, test.want) {
				t.Errorf("exit code %d, %s", code, out)
			}
			if found, _ := filepath.Glob(store); len(found) > 0 {
				t.Error("a run was begun all the same")
			}
		})
	}
}
