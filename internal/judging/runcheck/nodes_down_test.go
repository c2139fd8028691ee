package runcheck

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
)

func TestNodesThatServeNothingAtTheEnd(t *testing.T) {
	// Both nodes are read once a second, for 20 s. The node a is paused from 5 s to 10 s.
	for _, c := range []struct {
		name, a, b string
		down       bool
	}{
		{"never back", "+++++---------------", "++++++++++++++++++++", true},
		{"back for a moment", "+++++-----++--------", "++++++++++++++++++++", true},
		{"back late", "+++++--------------+", "++++++++++++++++++++", false},
		{"fails only briefly", "+++++-----++++++++--", "++++++++++++++++++++", false},
		{"no longer asked", "+++++---------      ", "++++++++++++++++++++", false},
		{"only leaders serve", "+++++---------------", "-------+++++++++++++", false},
		{"an early election", "+++-----------------", "--++++++++++++++++++", false},
	} {
		var text strings.Builder
		for second := range 20 {
			if f := map[int]string{5: "start-pause", 10: "stop-pause"}[second]; f != "" {
				fmt.Fprintf(&text, `{"time":%d,"process":"nemesis","type":"info","f":%q,"value":["a"]}`+"\n", int64(second)*1e9, f)
			}
			for i, answers := range []string{c.a, c.b} {
				for _, kind := range map[byte][]string{'+': {"invoke", "ok"}, '-': {"invoke", "fail"}}[answers[second]] {
					fmt.Fprintf(&text, `{"time":%d,"process":0,"type":%q,"f":"read","value":null,"node":"%c","path":"p"}`+"\n", int64(second)*1e9, kind, 'a'+i)
				}
			}
		}
		h, err := histories.ReadHistory(strings.NewReader(text.String()), histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		got := nodesDownDoubts(&runs.Info{}, h)
		if c.down != (got != nil) || (c.down && (len(got) != 1 || !strings.Contains(got[0].Text, ": a, "))) {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}
