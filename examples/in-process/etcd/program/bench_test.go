package program

import (
	"slices"
	"testing"

	"example.com/in-process/bench"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// TestOneTry has the settings of the etcd in one process, so that their costs can be compared.
func TestOneTry(t *testing.T) {
	c := cluster
	c.Programs = slices.Clone(c.Programs)
	c.Programs[0].Args = func(n *inprocess.Node) []string {
		return append(arguments(n), "--snapshot-count=50", "--snapshot-catchup-entries=20", "--auto-compaction-retention=5s")
	}
	bench.OneTry(t, c)
}
