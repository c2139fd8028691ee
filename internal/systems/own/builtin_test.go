package own

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// service answers every request with what is set, and keeps the last.
type service struct {
	status   int
	body     string
	received string
}

func (s *service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.received = r.Method + " " + r.URL.String() + " " + string(body) + " " + r.Header.Get("Token")
	w.Header().Set("Version", "12")
	w.WriteHeader(s.status)
	fmt.Fprint(w, s.body)
}

func TestTheHTTPClient(t *testing.T) {
	t.Setenv("TOKEN", "secret")
	const client = "client: {read: 'GET /kv/${key}', write: 'PUT /kv/${key}', cas: 'POST /kv/${key}?from=${expected} {\"to\":${value}}', poll: 'GET /log/${key}?from=${value}', headers: {Token: '${TOKEN}'}"
	seven, pair := histories.Int(7), histories.List(histories.Int(7), histories.Int(8))
	for _, test := range []struct {
		rule, places string
		f            string
		value        histories.Value
		status       int
		body         string
		sent         string
		want         histories.Type
		read         histories.Value
		version      bool
	}{
		{"a body is the value", "", "read", histories.Nil, 200, "7\n", "GET /kv/k  secret", histories.OK, seven, false},
		{"so is JSON in some place", ", value: .kvs.0.value, version: .kvs.0.rev", "read", histories.Nil, 200, `{"kvs":[{"value":"7","rev":12}]}`, "GET /kv/k  secret", histories.OK, seven, true},
		{"a place that is not there is no key", ", value: .kvs.0.value", "read", histories.Nil, 200, `{"kvs":[]}`, "GET /kv/k  secret", histories.OK, histories.Nil, false},
		{"404 is no key", "", "read", histories.Nil, 404, "no", "GET /kv/k  secret", histories.OK, histories.Nil, false},
		{"a value that nobody wrote is for the verdict", "", "read", histories.Nil, 200, "<html>", "GET /kv/k  secret", histories.OK, histories.String("<html>"), false},
		{"a read that fails", "", "read", histories.Nil, 500, "7", "GET /kv/k  secret", histories.Fail, histories.Nil, false},
		{"a write sends the value", ", version: header Version", "write", seven, 204, "", "PUT /kv/k 7 secret", histories.OK, histories.Nil, true},
		{"a refused write did not happen", "", "write", seven, 409, "no", "PUT /kv/k 7 secret", histories.Fail, histories.Nil, false},
		{"one sent elsewhere neither", "", "write", seven, 307, "", "PUT /kv/k 7 secret", histories.Fail, histories.Nil, false},
		{"one that points to its result is unknown", "", "write", seven, 303, "", "PUT /kv/k 7 secret", histories.Info, histories.Nil, false},
		{"one that failed in the server is unknown", "", "write", seven, 503, "", "PUT /kv/k 7 secret", histories.Info, histories.Nil, false},
		{"a cas has both values", "", "cas", pair, 200, "", `POST /kv/k?from=7 {"to":8} secret`, histories.OK, histories.Nil, false},
		{"a poll names the first offset", "", "poll", seven, 200, "[[7, 1], [8, 2]]", "GET /log/k?from=7  secret", histories.OK,
			histories.List(histories.List(seven, histories.Int(1)), histories.List(histories.Int(8), histories.Int(2))), false},
		{"a log that is not there is empty", "", "poll", seven, 404, "no", "GET /log/k?from=7  secret", histories.OK, histories.List(), false},
	} {
		t.Run(test.rule, func(t *testing.T) {
			s, err := read(t, aNode+aRead+client+test.places+"}\n")
			must(t, err)
			answers := &service{status: test.status, body: test.body}
			server := httptest.NewServer(answers)
			defer server.Close()
			c := s.http.open(server.Listener.Addr().String(), nil)
			defer c.Close()
			op := operation{F: test.f, Key: "k", Value: test.value}
			a, err := c.ask(t.Context(), op)
			o := wordsOf("register").outcome(op, a, err)
			_, versioned := o.Version.Get()
			if o.Type != test.want || o.Value != test.read || versioned != test.version {
				t.Errorf("%v, value %v, version %v, %v", o.Type, o.Value, o.Version, o.Err)
			}
			if answers.received != test.sent {
				t.Errorf("sent %q, want %q", answers.received, test.sent)
			}
		})
	}
}

func TestWhatNeverLeftDidNotHappen(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	address := l.Addr().String()
	must(t, l.Close())
	r := &requests{ops: map[string]string{"write": "PUT /${key}"}}
	for _, c := range []conn{r.open(address, nil), &redis{address: address}} {
		op := operation{F: "write", Key: "k", Value: histories.Int(1)}
		a, err := c.ask(t.Context(), op)
		if o := wordsOf("register").outcome(op, a, err); o.Type != histories.Fail {
			t.Errorf("%T: a write to a node that does not listen is %v, %v", c, o.Type, o.Err)
		}
		must(t, c.Close())
	}
}

// TestTheRedisClient holds it against replies as the protocol defines them.
func TestTheRedisClient(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	c := &redis{address: l.Addr().String()}
	defer c.Close()
	accepted := make(chan net.Conn, 10)
	go func() {
		for {
			server, err := l.Accept()
			if err != nil {
				return
			}
			accepted <- server
		}
	}()
	var server net.Conn
	pair := histories.List(histories.Int(7), histories.Int(8))
	for _, test := range []struct {
		f     string
		value histories.Value
		reply string // none: the server is silent
		sent  string
		want  histories.Type
		read  histories.Value
	}{
		{"read", histories.Nil, "$2\r\n42\r\n", "*2|$3|GET|$1|k|", histories.OK, histories.Int(42)},
		{"read", histories.Nil, "$-1\r\n", "*2|$3|GET|$1|k|", histories.OK, histories.Nil},
		{"write", histories.Int(7), "+OK\r\n", "*3|$3|SET|$1|k|$1|7|", histories.OK, histories.Nil},
		{"write", histories.Int(7), "-READONLY no\r\n", "*3|$3|SET|$1|k|$1|7|", histories.Fail, histories.Nil},
		{"write", histories.Int(7), "-ERR Connection timed out\r\n", "", histories.Info, histories.Nil},
		{"cas", pair, ":1\r\n", "", histories.OK, histories.Nil},
		{"cas", pair, ":0\r\n", "", histories.Fail, histories.Nil},
		{"write", histories.Int(7), "", "*3|$3|SET|$1|k|$1|7|", histories.Info, histories.Nil},
		{"read", histories.Nil, "$1\r\n7\r\n", "*2|$3|GET|$1|k|", histories.OK, histories.Int(7)},
		{"send", histories.Int(7), ":13\r\n", "*3|$5|RPUSH|$1|k|$1|7|", histories.OK, histories.Nil},
		{"poll", histories.Int(12), "*2\r\n$1\r\n7\r\n$1\r\n9\r\n", "*4|$6|LRANGE|$1|k|$2|12|$2|-1|", histories.OK,
			histories.List(histories.List(histories.Int(12), histories.Int(7)), histories.List(histories.Int(13), histories.Int(9)))},
	} {
		done := make(chan systems.Outcome)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		if test.reply == "" {
			ctx, cancel = context.WithTimeout(t.Context(), 100*time.Millisecond)
		}
		go func() {
			op := operation{F: test.f, Key: "k", Value: test.value}
			a, err := c.ask(ctx, op)
			done <- wordsOf("register").outcome(op, a, err)
		}()
		if server == nil {
			server = patience.Receive(t, accepted)
		}
		sent, more := "", 1
		for lines := bufio.NewReader(server); more > 0; more-- {
			line, err := lines.ReadString('\n')
			must(t, err)
			if sent += strings.TrimSpace(line) + "|"; line[0] == '*' {
				more += 2 * int(line[1]-'0')
			}
		}
		_, err := io.WriteString(server, test.reply)
		must(t, err)
		o := patience.Receive(t, done)
		cancel()
		if o.Type != test.want || o.Value != test.read && (test.f == "read" || test.f == "poll") || test.sent != "" && sent != test.sent {
			t.Errorf("%s answered %q is %v, %v, %v; sent %s", test.f, test.reply, o.Type, o.Value, o.Err, sent)
		}
		if offset, _ := o.Version.Get(); test.f == "send" && offset != 12 {
			t.Errorf("the 13th message is at offset %v", o.Version)
		}
		if test.reply == "" { // it has to dial again, or would take the late answer
			must(t, server.Close())
			server = nil
		}
	}
	if server != nil {
		must(t, server.Close())
	}
}
