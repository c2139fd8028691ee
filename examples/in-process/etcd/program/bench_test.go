package program

import (
	"slices"
	"testing"

	"example.com/in-process/bench"
	"example.com/in-process/etcd/members"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// withSnapshots has the settings and the faults of the etcd in one process, so that their costs can be compared.
func withSnapshots() inprocess.Cluster[*clientv3.Client] {
	c := cluster
	c.Programs = slices.Clone(c.Programs)
	c.Programs[0].Args = func(n *inprocess.Node) []string {
		state := map[bool]string{false: "new", true: "existing"}[n.Joined]
		return append(arguments(n), "--initial-cluster-state="+state, "--snapshot-count=50", "--snapshot-catchup-entries=20", "--auto-compaction-retention=5s")
	}
	c.AddMember = members.Add
	c.RemoveMember = members.Remove
	return c
}

func TestOneTry(t *testing.T) { bench.OneTry(t, withSnapshots()) }
