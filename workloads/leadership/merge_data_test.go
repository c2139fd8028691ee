package leadership

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// A produce of unknown outcome may have happened, although no change of leader is put down to it.
func TestMergeLeavesPartitionsWithDataAlone(t *testing.T) {
	data := protocol.Partition{Topic: "t", Index: 1}
	produce := histories.Event{Time: 1, Type: histories.Invoke, F: "write", Key: histories.String(data.String()), Value: histories.Int(7)}
	unknown := produce
	unknown.Time, unknown.Type = 5, histories.Info
	elected := change(3, 2, 1)
	elected.Partition = data
	var got []string
	for _, e := range Merge([]histories.Event{produce, unknown}, []protocol.Change{change(2, 1, 1), elected}) {
		got = append(got, fmt.Sprint(e.Type, " ", e.Key, " ", e.Value))
	}
	if want := "invoke t-1 7, invoke t-0 b1/1, ok t-0 b1/1, info t-1 7, info nil [\"t-0\"]"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}
