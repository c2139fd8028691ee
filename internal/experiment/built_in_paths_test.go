package experiment

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
)

func TestChecksKnowThePathsOfEverySystem(t *testing.T) {
	described := map[string][]string{}
	for _, system := range Systems() {
		d := system.Describe()
		for _, workload := range d.Workloads {
			for _, path := range workload.Paths {
				if !slices.Contains(described[d.Name], path.Name) {
					described[d.Name] = append(described[d.Name], path.Name)
				}
			}
		}
	}
	if diff := cmp.Diff(described, runcheck.BuiltInPaths); diff != "" {
		t.Errorf("update runcheck.BuiltInPaths (-described +listed):\n%s", diff)
	}
}
