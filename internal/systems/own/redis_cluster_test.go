package own

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// scripted is a Redis cluster of the nodes a, b and c, which give prepared replies. A node that has
// none left closes the connection. Nothing listens at their addresses: they are reached by dial.
type scripted struct {
	mu      sync.Mutex
	replies map[string][]string // by node
	got     []string
	dials   int
}

var scriptedNodes = map[string]string{"127.0.0.1:1": "a", "127.0.0.1:2": "b", "[::1]:3": "c"}

func (s *scripted) client(t *testing.T, model, more string) *redis {
	system, err := read(t, "addresses: {a: '127.0.0.1:1', b: '127.0.0.1:2', c: '[::1]:3'}\nclient: redis\n"+aRead+more)
	if system == nil {
		t.Fatal(err)
	}
	c := (&cluster{file: &system.file}).newRedis("a", model)
	c.dial = func(_ context.Context, _, address string) (net.Conn, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.dials++
		if s.replies[scriptedNodes[address]] == nil {
			return nil, errors.New("refused")
		}
		ours, theirs := net.Pipe()
		go s.serve(scriptedNodes[address], theirs)
		return ours, nil
	}
	t.Cleanup(func() { must(t, c.Close()) })
	return c
}

func (s *scripted) serve(node string, conn net.Conn) {
	defer conn.Close()
	for in := redigo.NewConn(conn, 0, 0); ; {
		words, err := redigo.Strings(in.Receive())
		if err != nil {
			return
		}
		reply := ""
		s.mu.Lock()
		s.got = append(s.got, node+" "+words[0])
		if left := s.replies[node]; len(left) > 0 {
			reply, s.replies[node] = left[0], left[1:]
		}
		s.mu.Unlock()
		if reply == "" {
			return
		}
		_, _ = io.WriteString(conn, reply+"\r\n") // the client reports what it misses
	}
}

func TestRedirects(t *testing.T) {
	const toA, toB, askB = "-MOVED 7 127.0.0.1:1", "-MOVED 7 127.0.0.1:2", "-ASK 7 127.0.0.1:2"
	type replies = map[string][]string
	for _, test := range []struct {
		rule, file string
		replies    replies
		sent       string
		want       histories.Type
		node, why  string
	}{
		{"MOVED", "", replies{"a": {toB}, "b": {"+OK"}}, "a SET,b SET", histories.OK, "b", ""},
		{"ASK", "", replies{"a": {askB}, "b": {"+OK", "+OK"}}, "a SET,b ASKING,b SET", histories.OK, "b", ""},
		{"the same host", "", replies{"a": {"-MOVED 7 :2"}, "b": {"+OK"}}, "a SET,b SET", histories.OK, "b", ""},
		{"IPv6", "", replies{"a": {"-MOVED 7 ::1:3"}, "c": {"+OK"}}, "a SET,c SET", histories.OK, "c", ""},
		{"no answer is not sent again", "", replies{"a": {toB}, "b": {}}, "a SET,b SET", histories.Info, "b", ""},
		{"no answer to ASKING", "", replies{"a": {askB}, "b": {}}, "a SET,b ASKING", histories.Fail, "b", ""},
		{"the target is down", "", replies{"a": {toB}}, "a SET", histories.Fail, "b", "refused"},
		{"a loop", "", replies{"a": {toB, toB, toB, toB}, "b": {toA, toA, toA}}, "a SET,b SET,a SET,b SET,a SET,b SET", histories.Fail, "b", "MOVED"},
		{"no node", "", replies{"a": {"-MOVED 7 127.0.0.1:9"}}, "a SET", histories.Fail, "", "no node has the address 127.0.0.1:9; add it to addresses"},
		{"no address", "", replies{"a": {"-MOVED 7 b"}}, "a SET", histories.Fail, "", "MOVED"},
		{"an error that quotes one", "", replies{"a": {"-ERR MOVED 7 127.0.0.1:2"}}, "a SET", histories.Info, "", "ERR"},
		{"a follower refuses", "writes: leader\n", replies{"a": {toB}, "b": {"+OK"}}, "a SET", histories.Fail, "", "MOVED"},
		{"a leader that moves the slot", "writes: leader\n", replies{"a": {askB}, "b": {"+OK", "+OK"}}, "a SET,b ASKING,b SET", histories.OK, "b", ""},
	} {
		t.Run(test.rule, func(t *testing.T) {
			s := &scripted{replies: test.replies}
			op := operation{F: "write", Key: "k", Value: histories.Int(1)}
			a, err := s.client(t, "register", test.file).ask(t.Context(), op)
			o := wordsOf("register").outcome(op, a, err)
			if sent := strings.Join(s.got, ","); sent != test.sent || o.Type != test.want || o.Node != test.node || !strings.Contains(fmt.Sprint(o.Err), test.why) {
				t.Errorf("sent %s; %v at %q: %v", sent, o.Type, o.Node, o.Err)
			}
		})
	}
}

func TestEachOperationBeginsAtTheClientsNode(t *testing.T) {
	s := &scripted{replies: map[string][]string{"a": {"-MOVED 7 :2", ":2", "-MOVED 7 :2"}, "b": {":1", ":3"}}}
	c := s.client(t, "register", "")
	for i, node := range []string{"b", "", "b"} {
		if a, err := c.ask(t.Context(), operation{F: "read", Key: "k"}); err != nil || a.Node != node || a.Value != histories.Int(int64(i+1)) {
			t.Errorf("read %d: %+v, %v", i, a, err)
		}
	}
	if s.dials != 2 || c.identity() != "0" {
		t.Errorf("%d connections, of which %s were closed", s.dials, c.identity())
	}
}

func TestTheKeysOfATransactionShareASlot(t *testing.T) {
	c := (&scripted{replies: map[string][]string{"a": {"*2\r\n*0\r\n*0"}}}).client(t, "list-append", "")
	txn := histories.Transaction(histories.TxnStep{F: "r", Key: histories.String("x")}, histories.TxnStep{F: "r", Key: histories.String("y")})
	a, err := c.ask(t.Context(), operation{F: "txn", Value: txn})
	steps, _ := a.Value.AsTransaction()
	if err != nil || !strings.Contains(c.asked, " 2 x"+oneSlot+" y"+oneSlot) || len(steps) != 2 || steps[0].Key != histories.String("x") {
		t.Errorf("asked %s: %+v, %v", c.asked, a, err)
	}
}
