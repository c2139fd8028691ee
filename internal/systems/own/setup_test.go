package own

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const twoNodes = aNode + "  n2: " + good + "\n" + aClient + aRead

func TestSetupRunsOnceAndReadyUntilItSucceeds(t *testing.T) {
	s, err := read(t, twoNodes+`setup: echo setup ${n2} >>calls; test ${n2} != 127.0.0.1:${n2.port}
ready: echo ${node} >>calls; test -e ${node} || ! touch ${node}
`)
	must(t, err)
	r, err := s.Start(t.Context(), systems.Processes, t.TempDir(), systems.Needs{})
	must(t, err)
	defer r.Close()
	must(t, r.Kill(t.Context(), "n1"))
	must(t, r.Start(t.Context(), "n1"))
	calls, err := os.ReadFile(filepath.Join(filepath.Dir(s.path), "calls"))
	if want := "setup " + r.(*cluster).address("n2") + "\nn1\nn1\nn2\nn2\nn1\n"; string(calls) != want {
		t.Errorf("got %q, %v: want %q", calls, err, want)
	}
	if cuts := s.Shape(systems.Processes).Links == systems.CutAndSlowed; cuts != local.TellsDiallers {
		t.Errorf("links that setup names can be cut: %v", cuts)
	}
}

func TestMistakesInSetupAndReadyAreNamed(t *testing.T) {
	needs.Declare(t, needs.Servers)
	for text, want := range map[string]string{
		twoNodes + "setup: x ${n3}":                                 "redis.yaml:6: ${n3} is not known here",
		twoNodes + "ready: x ${n1.port}":                            "redis.yaml:6: ${n1.port} is not known here",
		twoNodes + "setup: echo no quorum >&2; exit 4":              "exit status 4: no quorum",
		twoNodes + "ready: test ${node} = n1":                       "waiting for n2 to be ready",
		aClient + aRead + "addresses: {a: '127.0.0.1:1'}\nsetup: x": "redis.yaml:4: setup is for nodes that stalemate starts",
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			s, err := read(t, text)
			if err == nil {
				_, err = s.Start(t.Context(), systems.Processes, t.TempDir(), systems.Needs{})
			}
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestAFileWithoutLinksSaysWhatToWrite(t *testing.T) {
	s, err := read(t, twoNodes)
	must(t, err)
	if why := s.Shape(systems.Processes).WhyUnbreakable; !strings.Contains(why, "127.0.0.1:${n2.port} for the address of n2") {
		t.Error(why)
	}
}
