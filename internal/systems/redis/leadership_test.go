package redis

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/gomodule/redigo/redis"
)

// serveInfo answers each INFO with some fields, and returns its address.
func serveInfo(t *testing.T, fields string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	text := strings.ReplaceAll(fields, " ", "\r\n")
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			if _, err := redis.NewConn(conn, 0, 0).Receive(); err == nil {
				fmt.Fprintf(conn, "$%d\r\n%s\r\n", len(text), text)
			}
			conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestAMasterThatRestartsFromItsSnapshotIsNotElected(t *testing.T) {
	for fields, unelected := range map[string]bool{
		"second_repl_offset:-1 total_net_repl_input_bytes:0":                             true,
		"second_repl_offset:88 total_net_repl_input_bytes:0":                             true,  // Redis 7.0.15 after such a restart
		"second_repl_offset:88 total_net_repl_input_bytes:346 cmdstat_replicaof:calls=1": false, // and after a promotion
		"second_repl_offset:88 total_net_repl_input_bytes:0 cmdstat_slaveof:calls=1":     false,
		"second_repl_offset:88": false,
	} {
		address := serveInfo(t, "role:master "+fields)
		d := &directory{address: func(string) string { return address }}
		if roles, err := d.askRole(t.Context(), "a"); err != nil || !roles[0].Leads || roles[0].Unelected != unelected {
			t.Errorf("%s: %+v, %v", fields, roles, err)
		}
	}
}
