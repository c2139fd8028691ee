package fleet

import (
	"net"
	"net/netip"
	"testing"
)

func TestAdvertisedAddressesLeadToHosts(t *testing.T) {
	p := newProject(t)
	gateway := []netip.Addr{address(254)}
	p.start(Host{Name: "k1", Aliases: []string{"kafka", "k1.shop"}, Gateways: gateway, Published: map[int]string{9092: "127.0.0.1:19092"}}, map[int]string{9092: ""})
	p.start(Host{Name: "k2", Aliases: []string{"kafka"}, Addresses: []netip.Addr{address(2), netip.MustParseAddr("fd00::2")}}, map[int]string{9092: "", 9093: ""})
	p.start(Host{Name: "e1", Aliases: []string{"laptop"}, Shares: "the machine's"}, map[int]string{12379: ""})
	p.start(Host{Name: "e2", Aliases: []string{"laptop"}, Shares: "the machine's"}, map[int]string{22379: ""})
	for _, name := range p.hostNames() {
		if _, err := p.fetchView(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	for address, want := range map[string]endpoint{
		"k1:9092":                    {"k1", 9092},
		"K1.shop.:7":                 {"k1", 7},
		"k2":                         {"k2", 0},
		"192.0.2.2:9092":             {"k2", 9092},
		"[::ffff:192.0.2.2]:9092":    {"k2", 9092},
		"[fd00::2]:1":                {"k2", 1},
		"fd00::2":                    {"k2", 0},
		"kafka:9092":                 {},
		"kafka:9093":                 {"k2", 9093},
		"localhost:19092":            {"k1", 9092},
		"host.docker.internal:19092": {"k1", 9092},
		"192.0.2.254:19092":          {"k1", 9092},
		"192.0.2.99:19092":           {}, // another machine
		"localhost:9092":             {},
		"localhost":                  {},
		"127.0.0.1:22379":            {"e2", 22379},
		"laptop:12379":               {"e1", 12379},
		"":                           {},
	} {
		if got := p.locateAddress(address); got != want {
			t.Errorf("%q leads to %v, want %v", address, got, want)
		}
	}
}

func TestClientsTakeAPublishedPortOnlyIfThatLeadsToTheServer(t *testing.T) {
	engine, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	open, closed := engine.Addr().String(), "127.0.0.1:0"
	for _, test := range []struct {
		rule          string
		listen        netip.Addr
		published     string
		remote, fixed bool
		direct        bool
	}{
		{rule: "a fixed port", listen: netip.IPv4Unspecified(), published: open, fixed: true, direct: true},
		{rule: "a server on loopback", listen: loopback, published: open, fixed: true},
		{rule: "an engine elsewhere", listen: netip.IPv4Unspecified(), published: open, fixed: true, remote: true},
		{rule: "a fixed port at which nothing answers", listen: netip.IPv4Unspecified(), published: closed, fixed: true},
		{rule: "another port at which nothing answers", listen: netip.IPv4Unspecified(), published: closed},
	} {
		p := newProject(t)
		p.Remote = test.remote
		h := Host{Name: "a", Published: map[int]string{7: test.published}}
		if test.fixed {
			h.Fixed = []int{7}
		}
		p.start(h, map[int]string{7: "first"}).at = test.listen
		_, _ = p.fetchView(t.Context(), "a")
		at, err := p.Reach("a:7")
		if err != nil || (at == test.published) != test.direct {
			t.Errorf("%s: reached at %s (%v)", test.rule, at, err)
		}
		if test.direct {
			continue
		}
		p.start(h, map[int]string{7: "restarted"})
		if word, err := wordAt(at); word != "restarted" {
			t.Errorf("%s: %s answers %q (%v)", test.rule, at, word, err)
		}
	}
}
