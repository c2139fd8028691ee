package places

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/links"
)

func TestAGroupCutsTheLinksWithinItsStore(t *testing.T) {
	group := func(names, others []string) *Group {
		g, err := Here().Group(t.Context(), Layout{Dir: t.TempDir(), Names: names, Others: others, Ports: []int{1}, Log: "log"})
		must(t, err)
		t.Cleanup(func() { must(t, g.Close()) })
		return g
	}
	store := group([]string{"s1", "s2"}, nil)
	nodes := group([]string{"a"}, store.Nodes())
	nodes.DependOn(store)
	if nodes.Log("s1") != store.Log("s1") || len(nodes.Nodes()) != 1 {
		t.Errorf("got the nodes %v, and the log %q of s1", nodes.Nodes(), nodes.Log("s1"))
	}
	s2, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer s2.Close()
	for from, owner := range map[string]*Group{"a": nodes, "s1": store} {
		address, err := owner.Reach(links.Route{From: from, To: "s2", Target: s2.Addr().String()})
		must(t, err)
		out, err := net.Dial("tcp", address)
		must(t, err)
		in, err := s2.Accept()
		must(t, err)
		all := nodes.Links()
		must(t, all.LinkAbilities().Together(func() error { return all.Cut(from, "s2") }))
		_, err = out.Write([]byte("x"))
		must(t, err)
		for limit := time.Now().Add(time.Minute); all.LinkAbilities().Held(from, "s2") == 0; time.Sleep(time.Millisecond) {
			if time.Now().After(limit) {
				t.Fatalf("the cut from %s to s2 held nothing back", from)
			}
		}
		must(t, all.Heal(from, "s2"))
		_, err = in.Read(make([]byte, 1))
		must(t, errors.Join(err, in.Close(), out.Close()))
	}
}
