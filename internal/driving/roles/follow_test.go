package roles

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// play gives a follower one answer at each of the seconds 1, 2 and so on. In a script, "a+" is a claim of a,
// "a-" a denial, "a?" no answer, "a*" an unelected claim, and with "a!" the system names a. An epoch may follow. It returns the
// events, each with the bounds on its time.
func play(t *testing.T, script string, l systems.Leadership) string {
	var now int64
	var events []string
	var answer string
	epoch := func() (v histories.Version) {
		if n, err := strconv.ParseInt(answer[2:], 10, 64); err == nil {
			return histories.At(n)
		}
		return v
	}
	if strings.Contains(script, "!") {
		l.Leaders = func(context.Context) ([]systems.Leader, error) {
			return []systems.Leader{{Node: answer[:1], Epoch: epoch()}}, nil
		}
	}
	l.Roles = func(context.Context, string) ([]systems.OwnRole, error) {
		return []systems.OwnRole{{Known: answer[1] != '?', Leads: answer[1] != '-', Unelected: answer[1] == '*', Epoch: epoch()}}, nil
	}
	f := NewFollower(Options{Leadership: l, Keys: []histories.Value{histories.Nil}, Now: func() int64 { return now * 1e9 }, Note: func(e histories.Event) {
		earliest, _ := e.Extra[0].Value.AsInt()
		events = append(events, fmt.Sprintf("%s %s %v-%d", e.Node, e.F, earliest/1e9, now))
	}})
	for _, answer = range strings.Fields(script) {
		now++
		if answer[1] == '!' {
			_ = f.askLeaders(t.Context())
		} else {
			_ = f.askNode(t.Context(), answer[:1])
		}
	}
	f.recordLastClaims()
	return strings.Join(events, ", ")
}

func TestAnswersBecomeEvents(t *testing.T) {
	for _, c := range []struct{ name, script, want string }{
		{"deposed", "a+1 b- b? b+2 a+1 a+1 a- a-", "b leads 2-4, a claims 5-5, a resigns 6-7"},
		{"falls silent", "a+1 b+2 a+1 a+1 a+1 a? a?", "b leads 0-2, a claims 3-3, a claims 5-6"},
		{"claims to the end", "a+1 b+2 a+1 a+1 b+2", "b leads 0-2, a claims 3-3, a claims 4-5"},
		{"elected again", "a+1 b+2 a+1 a+1 a+3", "b leads 0-2, a claims 3-3, a claims 4-5, a leads 4-5"},
		{"two terms in one epoch", "a+1 b+2 a- a+2 b+2", "b leads 0-2, a resigns 1-3, a leads 3-4, b claims 5-5"},
		{"an epoch that catches up", "a+1 b- b+1 b+2 b+3", "b leads 2-3, b leads 4-5"},
		{"only roles", "a+ b- b+ a+ a- a+", "b leads 2-3, a claims 4-4, a resigns 4-5, a leads 5-6"},
		{"started as a leader", "a* b- b+ a- a? a* a-", "b leads 2-3, a resigns 1-4, a claims 6-6, a resigns 6-7"},
		{"named late", "a! b- a! b!", "b leads 2-4"},
		{"only names", "a! a! b! b!", "b leads 2-3"},
		{"an old name", "a!1 b!2 a!1 c!3", "b leads 1-2, c leads 2-4"},
		{"a name behind the epochs", "a! a+1 b- b+2 a! b!", "b leads 3-4"},
		{"an epoch that is told late", "a! b! a+1 b+2", "b leads 1-2, a claims 3-3"},
		{"claims before it is named", "a! b- a! b+ b+ b! b-", "b leads 2-6, b resigns 5-7"},
		{"claims long before it is named", "a! b- b+ a! a! b! b-", "b claims 3-4, b leads 2-6, b resigns 3-7"},
		{"claims with an old epoch first", "a+2 b- b+1 b+1 b+3", "b claims 3-3, b leads 2-5"},
		{"silent before it is named", "a! b- b? a! b!", "b leads 2-5"},
		{"named before it knows", "a! b! b- b+", "b leads 1-2"},
		{"never heard to claim", "a! b! a-", "b leads 1-2, a resigns 0-3"},
		{"restarts as leader", "a!1 a+ a? a+ a+", "a claims 4-4"},
		{"restarts in its old role", "a!1 a+ b!2 a- a? a+ b!2 a+ a-", "b leads 1-3, a resigns 2-4, a claims 6-7, a resigns 8-9"},
	} {
		if got, want := play(t, c.script, systems.Leadership{}), "a leads 0-1, "+c.want; got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.name, got, want)
		}
	}
}

func TestASystemThatNamesOldLeadersDatesItsTakeovers(t *testing.T) {
	l := systems.Leadership{LongestReign: func(histories.Value, string) time.Duration { return 3 * time.Second }}
	if got := play(t, "a! a! a! a! b!", l); got != "a leads 0-1, b leads 2-5" {
		t.Error(got)
	}
}

func TestAReplacedLeaderIsAskedOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		rec := histories.NewRecorderAt(nil, func() int64 { return int64(time.Since(start)) })
		var events []histories.Event
		rec.Observe(func(e histories.Event) { events = append(events, e) })
		key := histories.String("k")
		unsupported := 0
		end := FollowKeys(rec, []histories.Value{key}, systems.Leadership{
			Nodes: []string{"a", "b"},
			Leaders: FromLeader(func(context.Context) (string, error) {
				if time.Since(start) < time.Second {
					return "a", nil
				}
				return "b", nil
			}),
			Roles: func(_ context.Context, node string) ([]systems.OwnRole, error) {
				if node == "b" {
					unsupported++
					return nil, errors.ErrUnsupported
				}
				return []systems.OwnRole{{Known: true, Leads: time.Since(start) < 1050*time.Millisecond}}, nil
			},
		})
		time.Sleep(2 * time.Second)
		end()
		old := histories.Terms(events)[0]
		if old.Key != key || old.Resigned == nil || old.Resigned.Latest-old.Resigned.Earliest > int64(hurriedPollInterval) {
			t.Errorf("the first term is %+v, resigned %+v", old, old.Resigned)
		}
		if unsupported != 1 {
			t.Errorf("a node that cannot tell was asked %d times", unsupported)
		}
	})
}
