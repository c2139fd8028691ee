package own

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestOnlySomeRolesServeClients(t *testing.T) {
	for text, want := range map[string]string{
		"roles: {controller: n1, broker: [n3, n2]}\n":                               "[n1 n2 n3] [n2 n3] {1 2 0} true",
		"roles: {controller: n1, broker: [n2, n3]}\nserves: [broker, controller]\n": "[n1 n2 n3] [n1 n2 n3] {1 2 0} true",
		"roles: {controller: n1, broker: [n2, n3]}\nserves: controller\n":           "[n1 n2 n3] [n1] {1 2 0} false",
		"roles: {controller: n1, broker: [n2, n3]}\nkey-leader: echo n2\n":          "[n1 n2 n3] [n2 n3] {1 2 0} false",
		"roles: {store: n1, controller: [n2, n3]}\n":                                "[n2 n3] [n2 n3] {2 0 1} false",
	} {
		l := startLed(t, "", text)
		shape := (&System{*l.file}).Shape(systems.Connected)
		if got := fmt.Sprint(l.Nodes(), l.keys.Nodes(), shape.Roles, shape.BrokerLeads); got != want {
			t.Errorf("%sgives %s, want %s", text, got, want)
		}
		if running := systems.ShapeOf(l.cluster); running.Roles != shape.Roles || running.Nodes != shape.Nodes || running.Servers != shape.Servers {
			t.Errorf("%sis planned as %+v, and runs as %+v", text, shape, running)
		}
	}
}

func TestWrongRolesAreRefusedWithTheirLine(t *testing.T) {
	const both = "roles: {controller: a, broker: b}\n"
	for text, want := range map[string]string{
		"roles: {brokers: [a, b]}":            `:1: no role "brokers"; did you mean broker?`,
		"roles: {sentinel: a}":                ":1: no role \"sentinel\"; expected broker for",
		"roles: [a, b]":                       ":1: expected names with values",
		"roles: {broker: []}":                 ":1: expected at least one node",
		"roles:\n  broker: [a, b, c]":         `:2: no node "c"`,
		"roles: {broker: a}":                  ":1: expected a role for every node, found none for b",
		"roles: {store: [a, b]}":              ":1: expected a broker or a controller",
		"roles: {store: a, broker: [a, b]}":   ":1: a belongs to the store",
		"serves: broker":                      ":1: serves names roles",
		both + "serves: b":                    `:2: serves: expected broker or controller, found "b"`,
		both + "serves: []":                   ":2: serves: expected",
		both + "writes: a":                    ":2: a does not serve clients",
		both + "key-leader: ask ${partition}": ":2: ${partition} is not known here",
	} {
		s, err := read(t, text+"\nprocesses: {a: x, b: x}\nclient: x\n"+aRead)
		if err == nil {
			err = s.Check(systems.Processes)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives %v, want %s", text, err, want)
		}
	}
}

func TestClientsGoToTheLeaderOfEachKey(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	dir := t.TempDir()
	lead := func(key, node string) { must(t, os.WriteFile(filepath.Join(dir, "sx-"+key), []byte(node), 0o644)) }
	lead("b", "n3")
	l := startLed(t, "PUT n2", "key-leader: cat '"+dir+"/${key}' || echo n2\n")
	write := aWrite
	write.Key = "a"
	ofA := l.clients(t, write, l.Nodes()...)
	write.Key = "b"
	ofB := l.clients(t, write, l.Nodes()...)
	state := func() string {
		leaders, err := l.keys.LeadersOf(t.Context(), []string{"a", "b"})
		must(t, err)
		return fmt.Sprint(leaders, " ", ofA(), " ", ofB())
	}
	l.change(t, "PUT n2, PUT n3", state, "[n2 n3] 222 333")
	lead("a", "n1")
	l.change(t, "PUT n1, PUT n2, PUT n3", state, "[n1 n3] 121 333")
	l.change(t, "PUT n1, PUT n3", state, "[n1 n3] 111 333")
}
