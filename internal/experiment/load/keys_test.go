package load

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestSpareWritersGetNoRegistersWithUnknownLeaders(t *testing.T) {
	for _, sharded := range []bool{false, true} {
		var s Spec
		s.Paths = []systems.Path{{Name: "get", Promise: "ordered-lag"}}
		s.Offer = systems.Workload{Model: "register", Paths: s.Paths, KeyLeaders: sharded}
		if got := s.registerOptions().NoSpareWriters; got != sharded {
			t.Errorf("keys have leaders: %v; spare writers are left out: %v", sharded, got)
		}
	}
}
