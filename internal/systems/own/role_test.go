package own

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/preflight"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func (l *led) tellRoles(t *testing.T, roles ...string) {
	t.Helper()
	for i, node := range l.Nodes() {
		l.tell(t, node, roles[i])
	}
}

func TestRolesAloneFindTheLeader(t *testing.T) {
	t.Parallel()
	l := startLed(t, "", "role: cat ${node}\n")
	leader := func() string {
		node, _ := l.Leader(t.Context())
		return node
	}
	for _, step := range []struct{ roles, want string }{
		{"Primary\r\n|replica|", "n1"},
		{"|leader|follower", "n2"},
		{"leader|leader|follower", "n2"}, // n1 was only silent
		{"leader||follower", ""},
		{"leader 3|leader 2|busy", "n1"},
	} {
		l.tellRoles(t, strings.Split(step.roles, "|")...)
		for _, node := range l.Nodes() {
			_, err := l.Leadership().Roles(t.Context(), node)
			must(t, err)
		}
		l.change(t, "", leader, step.want)
	}
	if warnings := strings.Join(l.Warnings(), "\n"); !strings.Contains(warnings, `found "busy"`) {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestRolesAloneRouteAKey(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	l := startLed(t, "PUT n2", "role: KEY=${key} cat ${node}\nwrites: leader\n")
	l.tellRoles(t, "follower", "leader", "follower")
	writer := l.clients(t, aWrite, "n1")
	l.change(t, "PUT n2", writer, "2")
	l.tellRoles(t, "follower", "follower", "leader")
	l.change(t, "PUT n3", writer, "3")
}

func TestASilentNodeIsNoFollower(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"exit 0", "echo follower; exit 1", "echo follower; sleep 60"} {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		if a := startLed(t, "", "role: "+command+"\n").keys.askRole(ctx, "n1", ""); a.Known {
			t.Errorf("%s is taken as %s", command, a.takenAs())
		}
		cancel()
	}
	l := startLed(t, "", "role: echo follower\n")
	l.sleepers.set("n1", time.Time{})
	if l.keys.askRole(t.Context(), "n1", "").Known {
		t.Error("a paused node has told its role")
	}
}

func TestAProgramTellsTheRole(t *testing.T) {
	t.Parallel()
	l := startLed(t, "", "role: cat\n")
	l.role = new(roleQuestion)
	l.http = nil
	l.client = `while read -r op; do echo "$op" | sed 's/invoke/ok/; s/null/"leader 7"/'; done`
	if a := l.keys.askRole(t.Context(), "n1", "k"); a.takenAs() != "leader in term 7" || !strings.Contains(a.asked, `"f":"role","key":"k"`) {
		t.Errorf("%s is answered with %s", a.asked, a.takenAs())
	}
}

func TestRolesInReplies(t *testing.T) {
	inJSON := roleQuestion{value: ".state", term: ".term"}
	for _, test := range []struct {
		question   roleQuestion
		status     int
		body, want string
	}{
		{roleQuestion{}, 200, `"Leader"`, "leader"},
		{roleQuestion{}, 500, "try later", "unknown"},
		{inJSON, 200, `{"state":true,"term":"4"}`, "leader in term 4"},
		{inJSON, 503, `{"state":"replica"}`, "follower"},
		{inJSON, 200, `{"term":4}`, "unknown"},
		{roleQuestion{value: ".state", leaderWord: "ACTIVE"}, 200, `{"state":"Active"}`, "leader"},
		{roleQuestion{value: ".state", leaderWord: "ACTIVE"}, 503, `{"state":"master candidate"}`, "follower"},
		{roleQuestion{value: ".holder", leaderWord: "${node}"}, 200, `{"holder":"n1"}`, "leader"},
		{roleQuestion{value: ".holder", leaderWord: "${node}"}, 200, `{"holder":""}`, "follower"},
		{roleQuestion{leaderWord: "in charge"}, 200, "in charge\n", "leader"},
		{roleQuestion{leaderWord: "in charge"}, 500, "try later", "unknown"},
		{roleQuestion{followerStatus: 503}, 204, "", "leader"},
		{roleQuestion{followerStatus: 503}, 503, "no", "follower"},
		{roleQuestion{followerStatus: 503}, 502, "no", "unknown"},
	} {
		role, err := parseRole(test.question.textOf(newReply(operation{}, &http.Response{StatusCode: test.status}, []byte(test.body)), "n1"))
		if got := (roleAnswer{OwnRole: role}).takenAs(); got != test.want || err != nil {
			t.Errorf("%d %s is taken as %s (%v), expected %s", test.status, test.body, got, err, test.want)
		}
	}
}

func TestARedisPrimaryLeadsOnlyItsSlots(t *testing.T) {
	const line = "ab 127.0.0.1:1@2 myself,master - 0 0 7 connected 5-9 12 [0-<-cd]"
	for slot, want := range map[int]string{0: "follower", 5: "leader 7", 9: "leader 7", 10: "follower", 12: "leader 7"} {
		if got, _ := slotRole(line, slot); got != want {
			t.Errorf("slot %d: got %q, expected %s", slot, got, want)
		}
	}
	if _, own := slotRole(strings.Replace(line, "myself,", "", 1), 5); own {
		t.Error("the line of another node counts")
	}
}

func TestWrongRolesAreNamedWithTheirLine(t *testing.T) {
	t.Parallel()
	l := startLed(t, "", "role: cat ${node}\nleader: n1\n")
	for roles, want := range map[string]string{
		"leader|follower|":           "",
		"leader|n1|n1":               `found "n1"`,
		"leader one|follower|":       `found "leader one"`,
		"||":                         "no node tells its role",
		"leader||":                   "no node says that it follows",
		"follower|leader|leader":     "several nodes",
		"follower|follower|follower": "no node says that it leads",
		"follower|leader|follower":   "but the leader is n1",
	} {
		l.tellRoles(t, strings.Split(roles, "|")...)
		err := l.keys.wrongRoles(l.keys.currentRoles(t.Context(), ""))
		if (err == nil) != (want == "") || (err != nil && (err.Line != 7 || !strings.Contains(err.Error(), want))) {
			t.Errorf("%s: got %v, expected %q", roles, err, want)
		}
	}
}

func TestAFollowerMustNotServeALeaderOnlyPath(t *testing.T) {
	t.Parallel()
	l := startLed(t, "GET n1", "leader-only: get\nleader: n1\n")
	checks := &preflight.Checks[exchange]{Words: l.keys.Words, Timeout: time.Minute}
	must(t, l.keys.tryLeaderOnly(t.Context(), checks, "get"))
	l.serving.Store(new("GET n1, GET n3"))
	if err := l.keys.tryLeaderOnly(t.Context(), checks, "get"); err == nil || !strings.Contains(err.Error(), "redis.yaml:7: leader-only") {
		t.Errorf("got %v", err)
	}
}
