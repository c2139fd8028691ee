package inprocess_test

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"math/rand"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/bubble"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// pinging returns a store whose node n2 sends n1 a numbered ping each second. n1 logs it, and then calls a function.
func pinging(t *testing.T, received func(ping string)) inprocess.Cluster[*primary] {
	return withHabit(t, func(_ context.Context, n *inprocess.Node) {
		go func() {
			for i := 0; n.Name == "n2"; i++ {
				time.Sleep(time.Second)
				fmt.Fprint(must(net.Dial("udp", "n1:9")), "ping ", i)
			}
			socket := must(net.ListenPacket("udp", ":9"))
			for b := make([]byte, 100); ; {
				size, _, err := socket.ReadFrom(b)
				check(err == nil, err)
				fmt.Println(string(b[:size]), rand.Int(), time.Now().UnixNano())
				received(string(b[:size]))
			}
		}()
	})
}

// expectDeliveredWhenLogged checks that the ping with a label is on the clock of the logs.
func expectDeliveredWhenLogged(t *testing.T, dir, label, ping string) {
	t.Helper()
	all := must(messagelog.Read(os.DirFS(dir), dir))
	i := slices.IndexFunc(all, func(m messagelog.Message) bool { return m.Text == label && m.Fate == messagelog.Delivered })
	if i < 0 {
		t.Fatalf("none of %d messages is %q", len(all), label)
	}
	m := all[i]
	line := fmt.Sprintf("\n%.3f\tn1\t\t%s ", m.Ended.Seconds(), ping)
	if logged := fileOfRun(dir, "servers.tsv"); m.From != "n2" || m.Service() != "udp/9" || !strings.Contains(logged, line) {
		t.Errorf("%+v does not fit\n%s", m, logged)
	}
}

func TestLabelsDoNotChangeARun(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := pinging(t, func(string) {})
	plain := c.Run(t, "pause-node").Dir
	c.Label = func(data []byte) string {
		defer clear(data)
		log.Print(rand.Int(), time.Now())
		check(strings.HasPrefix(string(data), "ping"), "no ping")
		return "a\n" + string(data)
	}
	labelled := c.Run(t, "pause-node")
	if difference := must(bubble.ComparePlays(plain, labelled.Dir)); difference != "" {
		t.Error(difference)
	}
	expectDeliveredWhenLogged(t, plain, "ping 9", "ping 9")
	expectDeliveredWhenLogged(t, labelled.Dir, "a ping 9", "ping 9")
	var page strings.Builder
	if err := labelled.WriteReport(&page); err != nil || !strings.Contains(page.String(), "(Label panicked: unexpected: no ping)") {
		t.Errorf("the report lacks the panic of Label: %v", err)
	}
	if must(bubble.ComparePlays(t.TempDir(), t.TempDir())) == "" {
		t.Error("two plays without messages count as the same")
	}
}

func TestAFindingHasTheMessageThatEndedANode(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for name, end := range map[string]struct {
		do    func()
		label string
	}{
		"panic":       {func() { panic("bad ping") }, "PING 9"},
		"fatal error": {new(sync.Mutex).Unlock, "ping 9"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(testreports.Variable, t.TempDir())
			c := pinging(t, func(ping string) {
				if ping == "ping 9" {
					end.do()
				}
			})
			c.Settings = map[string]string{"rate": "5", "keys": "1", "loss": "0"}
			c.Faults = "pause-node"
			c.Label = func(data []byte) string { return strings.ToUpper(string(data)) }
			o := c.Search(t, time.Minute)
			if len(o.Findings) == 0 || !o.Findings[0].Exact {
				t.Fatalf("%+v", o)
			}
			expectDeliveredWhenLogged(t, o.Findings[0].Dir, end.label, "ping 9")
		})
	}
}

func TestMessagesHaveTheNamesOfTheirCalls(t *testing.T) {
	needs.Declare(t, needs.Slow)
	var both, second http.Protocols
	both.SetHTTP1(true)
	both.SetUnencryptedHTTP2(true)
	second.SetUnencryptedHTTP2(true)
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		server := &http.Server{Addr: ":81", Protocols: &both, Handler: http.NotFoundHandler()}
		go func() { panic(server.ListenAndServe()) }()
		for _, protocols := range []*http.Protocols{nil, &second} {
			client := &http.Client{Transport: &http.Transport{Protocols: protocols}}
			for i := 0; i < 4 && n.Name == "n2"; i++ {
				must(0, must(client.Post(fmt.Sprint("http://n1:81/kv/", i%2), "", bytes.NewReader(make([]byte, 10)))).Body.Close())
			}
		}
	})
	messages := fileOfRun(c.Run(t, "").Dir, messagelog.File)
	for _, want := range []string{"\tPOST /kv/1", "answer to POST /kv/1: HTTP/1.1 404", "call of /kv/1", "answer to /kv/1, status 404"} {
		if strings.Count(messages, want) < 2 {
			t.Errorf("expected %q twice in\n%.4000s", want, messages)
		}
	}
}
