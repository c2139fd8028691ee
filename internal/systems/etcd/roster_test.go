package etcd

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster/rostertest"
)

// answers returns the address of a member that gives one answer to every request.
func answers(t *testing.T, cluster, member int, rest string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"header":{"cluster_id":"%d","member_id":"%d"},%s}`, cluster, member, rest)
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestTheRosterHasMembersThatDoNotAnswer(t *testing.T) {
	const list = `"members":[
		{"ID":"1","name":"e1","peerURLs":["http://e1:2380"],"clientURLs":["http://0.0.0.0:2379"]},
		{"ID":"2","peerURLs":["http://e2:2380"]},
		{"ID":"3","name":"e3","peerURLs":["https://10.0.0.3:2380"],"clientURLs":["https://e3:2379"],"isLearner":true},
		{"ID":"4","name":"e4","peerURLs":["http://far:2380"]}]`
	site := &rostertest.Site{
		Serving:    map[string]string{"e1": answers(t, 9, 1, list), "gateway": answers(t, 9, 4, list)},
		Containers: map[string]string{"e1:2380": "e1", "e2:2380": "e2", "e3:2379": "e3"},
	}
	site.Expect(t, NewSystem(), "(e3 learner), ? member, e1 member, e2 member")

	site.Serving["other"] = answers(t, 8, 1, list)
	_, err := NewSystem().fetchRoster(t.Context(), site)
	rostertest.Denied(t, err, "e1 and other belong to different ones")
}

func TestAMemberWithLocalURLsIsFoundByItsID(t *testing.T) {
	const list = `"members":[{"ID":"1","name":"default","peerURLs":["http://localhost:2380"],"clientURLs":["http://0.0.0.0:2379"]}]`
	site := &rostertest.Site{Serving: map[string]string{"etcd": answers(t, 9, 1, list)}}
	site.Expect(t, NewSystem(), "etcd member")

	// The ids follow from the peer URLs, so two such clusters have the same.
	site.Serving["second"] = answers(t, 9, 1, list)
	_, err := NewSystem().fetchRoster(t.Context(), site)
	rostertest.Denied(t, err, "--services")
}

func TestLearnersAndMembersWithoutALeaderDoNotServe(t *testing.T) {
	if err := NewSystem().checkServes(t.Context(), answers(t, 9, 3, `"leader":"1","isLearner":true`)); !errors.Is(err, systems.ErrOtherRole) {
		t.Errorf("a learner: %v", err)
	}
	if err := NewSystem().checkServes(t.Context(), answers(t, 9, 1, `"raftTerm":"4"`)); err == nil || !strings.Contains(err.Error(), "no leader") {
		t.Errorf("a member without a leader: %v", err)
	}
}

func TestAnAdoptedMemberTellsItsTimeout(t *testing.T) {
	theirs, _ := existingMember(t, "--election-timeout=1500")
	s, site := NewSystem(), rostertest.Of(theirs)
	site.Expect(t, s, site.Nodes()[0]+" member")
	if _, err := s.adoptCluster(t.Context(), site); err != nil {
		t.Fatal(err)
	}
	if got := s.Describe().Usual.Takeover; got < 4*time.Second || got > 5*time.Second {
		t.Errorf("a takeover lasts %v, want a second more than two election timeouts", got)
	}
}
