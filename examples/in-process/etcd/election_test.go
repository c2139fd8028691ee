package etcd

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// scheduler is an application that elects its leader through etcd.
type scheduler struct {
	// token is the revision of its election while it leads, and otherwise 0.
	token atomic.Int64
}

func (s *scheduler) campaign(ctx context.Context, client *clientv3.Client) {
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		session, err := concurrency.NewSession(client, concurrency.WithTTL(3))
		if err != nil {
			continue
		}
		election := concurrency.NewElection(session, "/scheduler")
		if election.Campaign(session.Ctx(), "") == nil {
			s.token.Store(election.Rev())
			<-session.Done()
			s.token.Store(0)
		}
		session.Close()
	}
}

// A session learns late that its lease has run out, so a leader without a fencing token is not alone.
func TestSessionsOverlap(t *testing.T) {
	members := []string{"n1", "n2", "n3"}
	found := inprocess.Cluster[*scheduler]{
		Nodes:       []string{"a1", "a2", "a3"},
		Controllers: members,
		Start: func(ctx context.Context, n *inprocess.Node) (*scheduler, error) {
			if slices.Contains(members, n.Name) {
				_, err := cluster.Start(ctx, n)
				return nil, err
			}
			s := new(scheduler)
			client, err := clientv3.NewFromURLs([]string{"n1:2379", "n2:2379", "n3:2379"})
			if err == nil {
				go s.campaign(ctx, client)
			}
			return s, err
		},
		Leads: func(s *scheduler) (uint64, bool) { return 0, s.token.Load() != 0 },
	}.Search(t, time.Minute).Findings
	if len(found) == 0 || !strings.Contains(found[0].Text, "two leaders") {
		t.Fatalf("expected two leaders, found %v", found)
	}
	t.Log(found[0].Text)
}
