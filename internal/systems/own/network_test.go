package own

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestWhichFilesGiveNodesTheirOwnAddresses(t *testing.T) {
	for text, want := range map[string][]int{
		"processes: {n1: 'x ${ip} ${port}'}":                    {7001},
		"processes: {n1: 'x ${port}', n2: 'x ${n1.ip}'}":        {7001},
		"processes: {n1: x}\nports: 6379":                       {6379},
		"processes: {n1: 'x ${ip} ${a}'}\nports: [a, 7002, b]":  {7001, 7002, 7003},
		"processes: {n1: 'x ${port} $${ip}'}":                   nil,
		"processes: {n1: 'x ${port}'}\nsetup: x ${n1.ip}":       nil,
		"processes: {n1: 'x ${6379}'}\nports: 6379":             nil,
		"processes: {n1: 'x ${ip} ${n1.ip}'}\nports: [ip, rpc]": nil,
		"addresses: {n1: 'db:6379'}\nports: 6379":               nil,
	} {
		s, err := read(t, text+"\n"+aClient+aRead)
		must(t, err)
		if s.ownAddresses() != (want != nil) || (want != nil && !slices.Equal(s.portNumbers(), want)) {
			t.Errorf("%s\nown addresses: %v, with the ports %v; want %v", text, s.ownAddresses(), s.portNumbers(), want)
		}
	}
}

func TestMistakesInPortsAndStartAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"processes: {n1: 'x ${ip}'}":               "redis.yaml:1: expected the port at which the nodes listen for clients",
		"processes: {n1: x}\nports: []":            "redis.yaml:2: expected at least one port",
		"processes: {n1: x}\nstart: slowly":        `redis.yaml:2: start: expected together or in-order, found "slowly"`,
		"compose: c\nservices: a\nstart: in-order": "redis.yaml:3: start is for processes",
	} {
		if _, err := read(t, text+"\n"+aClient+aRead); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestANodeStartsOnceTheOneBeforeIsReady(t *testing.T) {
	s, err := read(t, "start: in-order\nprocesses:\n  n1: &node echo start ${node} >>calls; exec "+good+"\n  n2: *node\n"+aClient+aRead+
		"ready: echo try ${node} >>calls; test -e ${node} || ! touch ${node}\nsetup: echo setup ${n2.ip}:${n2.client-port} >>calls\n")
	must(t, err)
	r, err := s.Start(t.Context(), systems.Processes, t.TempDir(), systems.Needs{})
	must(t, err)
	defer r.Close()
	calls, err := os.ReadFile(filepath.Join(filepath.Dir(s.path), "calls"))
	want := "start n1\ntry n1\ntry n1\nstart n2\ntry n2\ntry n2\nsetup " + r.(*cluster).address("n2") + "\ntry n1\ntry n2\n"
	if string(calls) != want {
		t.Errorf("got %q, %v: want %q", calls, err, want)
	}
}

func TestANodeThatListensOnlyOnItsLoopbackIsToldSo(t *testing.T) {
	needs.Declare(t, needs.Servers)
	s, err := read(t, "ports: 8080\nprocesses: {n1: '"+strings.Replace(good, "${port}", "8080", 1)+"'}\n"+aClient+aRead)
	must(t, err)
	if err := s.Find(t.Context(), systems.Processes, systems.NoHardware); err != nil {
		t.Skip(err)
	}
	t.Parallel()
	if _, err := s.Start(t.Context(), systems.Processes, t.TempDir(), systems.Needs{}); err == nil || !strings.Contains(err.Error(), "n1 does not listen on 10.77.0.1:8080") {
		t.Errorf("got %v", err)
	}
}
