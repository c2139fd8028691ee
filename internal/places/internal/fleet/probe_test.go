package fleet

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// withListeners is a system whose nodes serve at several ports. The port with the word "foreign" is for
// other clients, and that with "unknown" may be for peers.
func withListeners() systems.Adoption {
	a := adoption(false)
	serves := a.Serves
	a.Serves = func(ctx context.Context, address string) error {
		switch word, _ := wordAt(address); word {
		case "foreign":
			return &systems.DeniedError{Err: systems.ErrOtherClients}
		case "unknown":
			return &systems.DeniedError{Err: systems.ErrUnknownPort}
		}
		return serves(ctx, address)
	}
	a.Usable = func(context.Context, systems.Site, string, string) error { return nil }
	return a
}

func TestADenialIsTheWholeRefusal(t *testing.T) {
	for _, test := range []struct {
		rule  string
		ports map[int]string
		want  string
	}{
		{"at the usual port", map[int]string{usualPort: "locked", 7: "peers"}, "a, port 100: wrong password; set it"},
		{"at any other", map[int]string{7: "peers", 8: "locked"}, "a, port 8: wrong password; set it"},
		{"rejected credentials say more than a port for other clients", map[int]string{usualPort: "foreign", 8: "locked"}, "a, port 8: wrong password; set it"},
		{"which says less than the usual port", map[int]string{usualPort: "broken", 8: "foreign"}, "not every node serves clients"},
	} {
		p := newProject(t)
		p.start(Host{Name: "a", Software: "db"}, test.ports)
		p.start(Host{Name: "app", Software: "web"}, map[int]string{80: "web"})
		if got := summary(p.find(Search{Adoption: withListeners()})); !strings.HasPrefix(got, "refused: "+test.want) {
			t.Errorf("%s: %s", test.rule, got)
		}
	}
}

func TestADenialAtThePortOfPeersIsNotFinalWhileANodeStarts(t *testing.T) {
	p := newProject(t)
	a := p.start(Host{Name: "a", Started: time.Now(), Declared: []int{usualPort}}, map[int]string{7: "unknown"})
	a.onLook = func(n int) {
		if n == 100 {
			a.ports = node("a", "a").ports
		}
	}
	if got := summary(p.find(Search{Adoption: withListeners()})); !strings.HasPrefix(got, "nodes [a]") {
		t.Error(got)
	}
}

func TestAPortThatTimesOutGetsMoreTimeOnce(t *testing.T) {
	defer func(usual time.Duration) { probeTimeout = usual }(probeTimeout)
	probeTimeout = 30 * time.Millisecond // longer than gracePeriod
	for _, answers := range []bool{true, false} {
		p := newProject(t)
		p.start(Host{Name: "a"}, node("a", "a").ports)
		asked := 0
		a := systems.Adoption{Port: usualPort, Serves: func(ctx context.Context, _ string) error {
			if asked++; asked > 1 && answers {
				return nil
			}
			<-ctx.Done()
			return ctx.Err()
		}}
		if _, err := p.find(Search{Adoption: a}); asked != 2 || errors.Is(err, context.DeadlineExceeded) == answers {
			t.Errorf("asked %d times: %v", asked, err)
		}
	}
}

func TestTheLimitOfAProbeFollowsTheRoundTrip(t *testing.T) {
	c := &candidate{roundTrip: 300 * time.Millisecond, slowPort: 7}
	s := new(search)
	if usual, slow := s.probeLimit(c, usualPort), s.probeLimit(c, 7); usual != probeTimeout+6*time.Second || slow <= usual {
		t.Errorf("got %v, and %v for the slow port", usual, slow)
	}
}
