package own

import (
	"errors"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

func expectParts(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		unwanted, negated := strings.CutPrefix(part, "!")
		if err == nil || strings.Contains(err.Error(), unwanted) == negated {
			t.Errorf("got  %v\nwant %s", err, part)
		}
	}
}

func TestAFailedSearchForTheWriterShowsEachAnswer(t *testing.T) {
	needs.Declare(t, needs.Servers)
	const accept = `while read -r op; do echo "$op" | sed s/invoke/ok/; done`
	for _, test := range []struct {
		rule, first, second, more string
		want                      []string
	}{
		{"a follower's client crashes", accept, "read -r op; echo Traceback >&2; yes '  at frame' | head -20 >&2; echo not primary, ${TOKEN} >&2; exit 1", "", []string{
			"\n  n1  accepted\n  n2  the client ended: not primary, ${TOKEN}\n", "of n2 ends with\n    Traceback\n    not", "answer with the type fail", "!pass them on", "!hunter2"}},
		{"a follower is silent", accept, "sleep 60", "", []string{"\n  n2  no answer\nNo node refused"}},
		{"both accept", accept, accept, "", []string{"\n  n1  accepted\n  n2  accepted\n", "and set leader"}},
		{"the file has a command leader", accept, accept, "leader: echo n1\n", []string{"remove this line", "!set leader"}},
		{"none accepts", `while read -r op; do echo "$op" | sed s/invoke/fail/; done`, "read -r op; exit 4", "", []string{
			"no node serves\n  n1  refused: the client answered fail\n  n2  the client ended: exit status 4\n"}},
	} {
		t.Setenv("TOKEN", "hunter2")
		s, err := read(t, "addresses: {n1: '127.0.0.1:1', n2: '127.0.0.1:2'}\nwrites: leader\n"+aRead+test.more+
			"client: if [ ${node} = n1 ]; then "+test.first+"; else "+test.second+"; fi\n")
		must(t, err)
		r, err := s.Start(t.Context(), systems.Connected, t.TempDir(), systems.Needs{})
		must(t, err)
		keys := r.(*cluster).Registers("x", "register").(*registers)
		found := make(chan error)
		go func() { found <- keys.begin(t.Context(), "n1") }()
		defer func() { // so that the searches wait side by side
			expectParts(t, patience.Receive(t, found), test.want...)
			must(t, errors.Join(keys.Close(), r.Close()))
		}()
	}
}

func TestACommandThatNamesNoLeaderIsShown(t *testing.T) {
	for line, want := range map[string][]string{
		"leader: echo master":             {"printed   master\n", "redis.yaml:7: leader: expected only names of nodes (n1, n2 or n3)"},
		"leader: n4":                      {"printed   nothing\n  ended by  exit status 127\n", "n4: ", "could not run it"},
		"key-leader: echo ${key} >&2 n1=": {"printed   nothing\n  its error output ends with\n    sx-k n1=\n", "key-leader: no node claimed"},
	} {
		l := startLed(t, "", line+"\n")
		key, command, _ := strings.Cut(line, ": ")
		_, _ = l.runFileCommand(t.Context(), "echo of another command >&2", nil, commandTime)
		_, err := l.askForClaims(t.Context(), command, l.keyValues("", "sx-k", l.address, ""))
		unnamed, _ := errors.AsType[*leaderError](err)
		expectParts(t, l.noLeaderNamed(key, unnamed), append(want, "!another")...)
	}
}

func TestThePreflightAsksForTheLeader(t *testing.T) {
	needs.Declare(t, needs.Servers)
	for _, test := range []struct{ serving, line, want string }{
		{"PUT n1, PUT n2, PUT n3", "leader: echo n2", ""},
		{"PUT n1, PUT n2, PUT n3", "leader: n2", ""},
		{"PUT n1, PUT n2, PUT n3", "leader: echo master", "leader: expected only names"},
		{"PUT n1", "leader: echo unused", ""},
		{"PUT n1", "key-leader: echo master", "key-leader: expected only names"},
	} {
		t.Run(test.line, func(t *testing.T) {
			t.Parallel()
			l := startLed(t, test.serving, test.line+"\n")
			err := l.keys.begin(t.Context(), "n1")
			if err == nil {
				err = l.keys.findLeaders(t.Context(), l.keys.preflightChecks(Preflight{}), Preflight{})
			}
			if test.want == "" {
				must(t, err)
			} else {
				expectParts(t, err, test.want, "!client:")
			}
		})
	}
}
