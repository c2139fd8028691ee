package postgres

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestWhereClientsGo(t *testing.T) {
	healthy := &directory{servers: []server{{name: "p1"}, {name: "p2"}, {name: "p3"}}}
	healthy.lead("p1")
	after := &directory{servers: healthy.servers}
	after.lead("p2", "p1")
	alone := &directory{servers: healthy.servers[:2]}
	alone.lead("p2", "p1")
	rejoining := &directory{servers: healthy.servers}
	rejoining.lead("p2", "p1")
	rejoining.follow("p1")
	for _, c := range []struct {
		rule       string
		in         *directory
		path, node string
		want       string
	}{
		{"a writer goes to the primary", healthy, "", "p2", "p1 true"},
		{"after a failover it stays at the old primary", after, "", "p1", "p1 true"},
		{"one of a standby goes to the new one", after, "", "p3", "p2 true"},
		{"the primary is the one that was promoted last", after, PathPrimary, "p1", "p2 true"},
		{"a standby is the one that is preferred", healthy, PathStandby, "p3", "p3 false"},
		{"or another, where that leads", healthy, PathStandby, "p1", "p2 false"},
		{"an old primary is no standby", after, PathStandby, "p1", "p3 false"},
		{"nor is it at once when it follows", rejoining, PathStandby, "p1", "p3 false"},
		{"though it takes no writes any more", rejoining, "", "p1", "p2 true"},
		{"there may be none", alone, PathStandby, "p1", errNoStandby.Error()},
		{"any is the one that is preferred", after, PathAny, "p1", "p1 true"},
		{"whatever it is", healthy, PathAny, "p2", "p2 false"},
	} {
		to, err := c.in.route(c.path, c.node)
		got := fmt.Sprint(to.name, " ", to.leads)
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.rule, got, c.want)
		}
	}
}

func TestWhatIsKnownOfAWrite(t *testing.T) {
	for _, c := range []struct {
		rule     string
		err      error
		canceled bool
		want     histories.Type
	}{
		{"it was acknowledged", nil, false, histories.OK},
		{"it was, without waiting for the standbys", nil, true, histories.Info},
		{"a standby refused it", &pgconn.PgError{Code: "25006"}, false, histories.Fail},
		{"it could not be serialized", &pgconn.PgError{Code: "40001"}, false, histories.Fail},
		{"the server was shut down", &pgconn.PgError{Code: "57P01"}, false, histories.Info},
		{"the connection broke", errors.New("unexpected EOF"), false, histories.Info},
		{"nobody answered in time", context.DeadlineExceeded, false, histories.Info},
	} {
		c1 := &connection{directory: &directory{}}
		c1.canceled.Store(c.canceled)
		if got := c1.outcome(c.err).Type; got != c.want {
			t.Errorf("%s: got %v, want %v", c.rule, got, c.want)
		}
	}
}
