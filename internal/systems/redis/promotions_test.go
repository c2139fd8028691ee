package redis

import (
	"strings"
	"testing"
)

func TestTheMasterThatWasPromotedLastLeads(t *testing.T) {
	var p promotionOrder
	for i, look := range []struct{ masters, replicas, want string }{
		{"a b", "c", ""},
		{"a", "b c", "a"},
		{"", "b c", ""},
		{"a b", "c", "b"},
		{"a b c", "", "c"},
		{"b c", "a", "c"},
		{"a b c", "", "a"},
	} {
		if got := p.newestMaster(strings.Fields(look.masters), strings.Fields(look.replicas)); got != look.want {
			t.Errorf("look %d, %+v: got %q", i, look, got)
		}
	}
}
