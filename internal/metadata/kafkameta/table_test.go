package kafkameta

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestALargeDifferenceGivesASmallTable(t *testing.T) {
	copies := []*Copy{healthyCopy(ZooKeeper, "ZooKeeper")}
	for id := 1; id <= 12; id++ {
		copies = append(copies, healthyCopy(Broker, fmt.Sprint("broker ", id)))
	}
	for _, held := range copies {
		for index := range int32(100) {
			p := Partition{Index: index, Leader: 1, LeaderEpoch: 20 + index/10}
			if held.Name == "broker 10" {
				p.LeaderEpoch = 3
			}
			held.Topics["orders"].SetPartition(p)
		}
	}
	differences := Compare(Observation{Copies: copies, Authority: copies[0]}).Differences
	want := Table{
		Heads: []string{"item", "ZooKeeper", "broker 1 and 10 others", "broker 10", "class"},
		Rows: [][]string{
			{"leader of orders-0, orders-1 and 8 more", "1 (epoch 20)", "1 (epoch 20)", "1 (epoch 3)", "lag"},
			{"leader of orders-10, orders-11 and 8 more", "1 (epoch 21)", "1 (epoch 21)", "1 (epoch 3)", "lag"},
			{"leader of orders-20, orders-21 and 8 more", "1 (epoch 22)", "1 (epoch 22)", "1 (epoch 3)", "lag"},
		},
		Omitted: 70,
	}
	if diff := cmp.Diff(want, NewTable(differences)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{"broker 10 is behind ZooKeeper on the leader of orders-0 and 99 more items"}, Summaries(differences)); diff != "" {
		t.Error(diff)
	}
}
