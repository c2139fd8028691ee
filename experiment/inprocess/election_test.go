package inprocess_test

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const leaseTime = time.Second

// leaseHolder is an instance that keeps asking the node store for a lease.
type leaseHolder struct {
	mu    sync.Mutex
	until time.Time
	token uint64
}

// grantLeases answers each request with the same text and a token, if its sender may lead.
func grantLeases(n *inprocess.Node) {
	var holder string
	var token int64
	until := time.Now().Add(leaseTime) // it may have granted one before it crashed
	for buffer := make([]byte, 100); ; {
		size, from, err := n.Packets.ReadFrom(buffer)
		if err != nil {
			return
		}
		if time.Now().After(until) {
			holder = from.String()
			token = time.Now().UnixMilli()
		}
		if holder == from.String() {
			until = time.Now().Add(leaseTime)
			_, _ = n.Packets.WriteTo([]byte(string(buffer[:size])+" "+strconv.FormatInt(token, 10)), from)
		}
	}
}

// takeLeases trusts each lease for some time from its request.
func (h *leaseHolder) takeLeases(n *inprocess.Node, trusted time.Duration) {
	for buffer := make([]byte, 100); ; {
		size, _, err := n.Packets.ReadFrom(buffer)
		if err != nil {
			return
		}
		request, token, _ := strings.Cut(string(buffer[:size]), " ")
		asked, _ := time.Parse(time.RFC3339Nano, request)
		h.mu.Lock()
		if until := asked.Add(trusted); until.After(h.until) {
			h.until = until
			h.token, _ = strconv.ParseUint(token, 10, 64)
		}
		h.mu.Unlock()
	}
}

func leaseElection(trusted time.Duration, isFenced bool) inprocess.Cluster[*leaseHolder] {
	return inprocess.Cluster[*leaseHolder]{
		Controllers: []string{"store"},
		Start: func(ctx context.Context, n *inprocess.Node) (*leaseHolder, error) {
			if n.Name == "store" {
				go grantLeases(n)
				return nil, nil
			}
			h := new(leaseHolder)
			go h.takeLeases(n, trusted)
			go func() {
				for ; ctx.Err() == nil; time.Sleep(leaseTime / 10) {
					_, _ = n.Packets.WriteTo([]byte(time.Now().Format(time.RFC3339Nano)), inprocess.Addr("store"))
				}
			}()
			return h, nil
		},
		Leads: func(h *leaseHolder) (token uint64, leads bool) {
			h.mu.Lock()
			defer h.mu.Unlock()
			if isFenced {
				token = h.token
			}
			return token, time.Now().Before(h.until)
		},
	}
}

// withLines lets the instances print their roles in place of being asked.
func withLines(c inprocess.Cluster[*leaseHolder]) inprocess.Cluster[*leaseHolder] {
	printing := c
	printing.Leads = nil
	printing.Patterns = inprocess.Patterns{Leads: "${node} leads: true", Resigns: "leads: false", Works: `token ([1-9]\d*)`}
	printing.Start = func(ctx context.Context, n *inprocess.Node) (*leaseHolder, error) {
		h, err := c.Start(ctx, n)
		go func() {
			for led := false; h != nil && ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
				if token, leads := c.Leads(h); leads != led {
					led = leads
					n.Log.Printf("%s leads: %v, with token %d", n.Name, leads, token)
				}
			}
		}()
		return h, err
	}
	return printing
}

func TestAnElectionNeedsNoOperations(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for name, c := range map[string]struct {
		trusted  time.Duration
		isFenced bool
		answer   checker.Answer
		text     string
	}{
		"careful":  {leaseTime, false, checker.Holds, "verdict one leader"},
		"careless": {3 * leaseTime, false, checker.Violated, "was cut off from store."},
		"fenced":   {3 * leaseTime, true, checker.Holds, "had a lower token"},
	} {
		expect := func(t *testing.T, cluster inprocess.Cluster[*leaseHolder]) {
			result := cluster.Run(t, "isolate-leader,pause-leader,kill-leader,kill-store")
			v := result.Verdict
			if text := strings.Join(strings.Fields(result.String()), " "); v.Final.Answer != c.answer || !strings.Contains(text, c.text) {
				t.Fatalf("expected %s and %q, found\n%s", c.answer, c.text, result)
			}
			// The successor asks within a tenth of the lease after that has run out.
			if v.Incident != nil && (v.Incident.Takeover.OverlapMS < 1850 || v.Incident.Takeover.OverlapMS > 2010) {
				t.Errorf("expected an overlap of about 2 s, found\n%s", result)
			}
		}
		t.Run(name, func(t *testing.T) { expect(t, leaseElection(c.trusted, c.isFenced)) })
		t.Run(name+" by its lines", func(t *testing.T) { expect(t, withLines(leaseElection(c.trusted, c.isFenced))) })
	}
}
