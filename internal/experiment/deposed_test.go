package experiment

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

var flagInText = regexp.MustCompile(`--([a-z-]+)`)

func TestEachSystemSaysWhatItsDeposedLeadersDo(t *testing.T) {
	for _, s := range Systems() {
		d := s.Describe()
		t.Run(d.Name, func(t *testing.T) {
			if d.Failover.Fault == "" && d.KeyFailover.Fault == "" {
				t.Error("no fault tests stale-leader reads")
			}
			keyLeaders := slices.ContainsFunc(d.Workloads, func(w systems.Workload) bool { return w.KeyLeaders })
			if keyLeaders != (d.KeyFailover != systems.Failover{}) {
				t.Errorf("keys have leaders: %t, but KeyFailover is %+v", keyLeaders, d.KeyFailover)
			}
			for _, f := range []systems.Failover{d.Failover, d.KeyFailover} {
				if f == (systems.Failover{}) {
					continue
				}
				if !strings.HasSuffix(f.Why, ".") || strings.Count(f.Why, ". ") > 1 {
					t.Errorf("expected one or two sentences: %q", f.Why)
				}
				if !strings.HasSuffix(f.Bound, ".") || strings.Contains(f.Bound, ". ") {
					t.Errorf("expected one sentence: %q", f.Bound)
				}
				for _, flag := range flagInText.FindAllStringSubmatch(f.Bound, -1) {
					if !slices.ContainsFunc(s.Settings(), func(s systems.Setting) bool { return s.Name == flag[1] }) {
						t.Errorf("there is no flag %s", flag[0])
					}
				}
			}
		})
	}
}

func TestTheFaultsThatTestAFailoverAreAccepted(t *testing.T) {
	for _, s := range Systems() {
		var experiments []Experiment
		if s.Describe().Places[0] != systems.Connected {
			x := New(s)
			// Outside Linux, the nodes of some systems can be partitioned only in containers.
			if !local.TellsDiallers && slices.Contains(s.Describe().Places, systems.Containers) {
				x.Place = systems.Containers
			}
			experiments = append(experiments, x)
		}
		if s.Abilities().Adoption != nil {
			x := New(s)
			x.Containers = "a,b,c"
			x.UseContainerDefaults(func(string) bool { return false })
			x.optionalFaults = false
			experiments = append(experiments, x)
		}
		for _, x := range experiments {
			d := s.Describe()
			for _, f := range []systems.Failover{d.Failover, d.KeyFailover} {
				x.Faults = f.Fault
				if _, own := d.Faults[f.Fault]; own && x.Adopts() { // it needs nodes that a run has started
					continue
				}
				if err := x.Check(); err != nil && f.Fault != "" {
					t.Errorf("%s --containers %q --faults %s: %v", d.Name, x.Containers, f.Fault, err)
				}
			}
		}
	}
}
