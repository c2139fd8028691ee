package fleet

import (
	"io"
	"strings"
	"testing"

	"golang.org/x/net/proxy"
)

func TestTheProxyLeadsOnlyToMembers(t *testing.T) {
	p := newProject(t)
	p.start(Host{Name: "a"}, map[int]string{7: "a7", 8: "a8"})
	p.start(Host{Name: "down"}, nil)
	p.start(Host{Name: "app"}, map[int]string{7: "app"})
	p.Keep([]string{"a", "down"})
	p.Drop("down")
	forwarded, _ := p.Reach("a:8")
	at, err := p.Proxy()
	if err != nil {
		t.Fatal(err)
	}
	dialer, _ := proxy.SOCKS5("tcp", at, nil, proxy.Direct)
	for address, want := range map[string]string{
		"a:7": "a7", "192.0.2.1:8": "a8", "[::ffff:192.0.2.1]:7": "a7", forwarded: "a8",
		"down:7": "host unreachable", "app:7": "not allowed by ruleset", "127.0.0.1:7": "not allowed by ruleset", at: "not allowed by ruleset",
	} {
		var got []byte
		conn, err := dialer.Dial("tcp", address)
		if err == nil {
			got, err = io.ReadAll(conn)
			conn.Close()
		}
		if string(got) != want && (err == nil || !strings.HasSuffix(err.Error(), want)) {
			t.Errorf("%s: got %q (%v), want %s", address, got, err, want)
		}
	}
}
