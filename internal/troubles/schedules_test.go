package troubles

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

func shapeOf(by systems.UpdateMethod, nodes int, roles systems.RoleSizes) systems.Shape {
	return systems.Shape{Nodes: nodes, Servers: roles.Stores, Roles: roles, Links: systems.CutAndSlowed, Updates: systems.Updates{By: by}}
}

func TestBothDesignsGetTheSameSchedule(t *testing.T) {
	for _, trouble := range OfMetadata() {
		for _, length := range []time.Duration{12 * time.Second, 20 * time.Second, time.Hour} {
			schedule := func(shape systems.Shape) string {
				text, err := trouble.Schedule(shape, Timeouts{Failover: time.Minute}, length)
				if err != nil {
					t.Fatal(err)
				}
				if script, err := nemesis.ParseScript([]byte(text), trouble.Name, nemesis.Settings{Shape: &shape}); err != nil || script.Length() >= length {
					t.Fatalf("for a run of %v: %v\n%s", length, err, text)
				}
				return text
			}
			pushed := schedule(shapeOf(systems.ByPush, 3, systems.RoleSizes{Controllers: 3, Brokers: 3, Stores: 3}))
			fetched := schedule(shapeOf(systems.ByFetch, 6, systems.RoleSizes{Controllers: 3, Brokers: 3}))
			if strings.ReplaceAll(pushed, "lose-store", "lose-controllers") != fetched {
				t.Errorf("%s with ZooKeeper:\n%swith KRaft:\n%s", trouble.Name, pushed, fetched)
			}
		}
	}
}

func TestWhatAClusterCannotHaveIsRefused(t *testing.T) {
	for reason, test := range map[string]struct {
		shape   systems.Shape
		refused string
	}{
		"the controllers are brokers too": {shapeOf(systems.ByFetch, 3, systems.RoleSizes{Controllers: 3, Brokers: 3}), "write-then-crash zombie-controller"},
		"at least 3 nodes":                {shapeOf(systems.ByFetch, 4, systems.RoleSizes{Controllers: 1, Brokers: 3}), "write-then-crash failover-skew zombie-controller cut-off-leader"},
		"only Kafka":                      {systems.Shape{Nodes: 3}, strings.Join(NamesOfMetadata(), " ")},
	} {
		var refused []string
		for _, trouble := range OfMetadata() {
			if _, err := trouble.Schedule(test.shape, Timeouts{Failover: time.Minute}, time.Hour); err != nil && strings.Contains(err.Error(), reason) {
				refused = append(refused, trouble.Name)
			}
		}
		if got := strings.Join(refused, " "); got != test.refused {
			t.Errorf("%s: refused %q, want %q", reason, got, test.refused)
		}
	}
}
