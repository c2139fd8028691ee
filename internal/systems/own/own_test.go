package own

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/owntest"
)

func TestMain(m *testing.M) {
	owntest.Main()
	startTime, beginTime, crashTime, lateTime = 4*time.Second, 4*time.Second, time.Second, time.Second
	arrivalTimeout = 0 // leaves a fixed number of rounds
	goleak.VerifyTestMain(m)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// read returns the system of a file's text.
func read(t *testing.T, text string) (*System, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "redis.yaml")
	must(t, os.WriteFile(path, []byte(text), 0o666))
	s, err := Read(path)
	if err == nil {
		err = s.Check(systems.Processes)
	}
	return s, err
}

const (
	aNode   = "processes:\n  n1: " + owntest.Program + " node ${port}\n"
	aClient = "client: " + owntest.Program + " client well ${address}\n"
	aRead   = "reads: {get: linearizable}\n"
)

func TestMistakesInAFileAreNamedWithTheirLine(t *testing.T) {
	for _, test := range []struct{ rule, text, want string }{
		{"nothing", "", "redis.yaml: expected processes, client and reads, found nothing"},
		{"no YAML", "a: b: c\n", "redis.yaml: mapping values are not allowed"},
		{"a placeholder between braces", "processes: {n1: x ${port}}\n", "within { }, a text that holds ${…} needs quotes"},
		{"no mapping", "- a\n", `redis.yaml:1: expected names with values (name: value), found a list`},
		{"no nodes", aClient + aRead, "redis.yaml: expected processes"},
		{"no client", aNode + aRead, "redis.yaml: expected client"},
		{"no reads", aNode + aClient, "redis.yaml: expected reads"},
		{"a promise that is none", aNode + aClient + "reads: {get: someday}\n", `redis.yaml:4: no promise "someday"; see "stalemate help levels"`},
		{"a key that is there twice", aNode + aRead + aRead, "redis.yaml:4: reads is there twice"},
		{"a node that is called like something else", "processes: {port: x}\n", "redis.yaml:1: port cannot be the name of a node"},
		{"a node whose name is no folder's", "processes: {a/b: x}\n", `redis.yaml:1: expected the name of a node of letters, digits, - and _, found "a/b"`},
		{"a node without a command", "processes:\n  n1:\n", "redis.yaml:2: expected the command of n1, found nothing"},
		{"an unknown placeholder of a node", "processes:\n  n1: x ${n4.port}\n" + aClient + aRead,
			"redis.yaml:2: command of n1: ${n4.port} is not known here: expected one of client-port, dir, ip, n1.client-port, n1.ip, n1.port, node, nodes.client-port, nodes.ip, nodes.port, port, self.client-port, self.ip, self.port, stalemate"},
		{"an unknown placeholder of a client", aNode + "client: x ${adress}\n" + aRead,
			"redis.yaml:3: ${adress} is not known here: did you mean ${address}?"},
		{"two places", aNode + aClient + aRead + "addresses: {a: 'b:1'}\n", "redis.yaml:5: expected processes or addresses, found both"},
		{"a fault of nobody", aNode + aClient + aRead + "faults: [{name: cut, break: x, heal: y, on: n7}]\n", `redis.yaml:5: fault cut: no node "n7": expected n1`},
		{"a fault of a leader that nobody tells", aNode + aClient + aRead + "faults: [{name: cut, break: 'x ${leader}', heal: y}]\n", "fault cut: ${leader} needs the setting leader"},
		{"a fault on a leader that nobody tells", aNode + aClient + aRead + "faults: [{name: cut, break: x, heal: y, on: leader}]\n", "fault cut: on: leader needs the setting leader"},
		{"a fault that there is already", aNode + aClient + aRead + "faults: [{name: kill-node, break: x, heal: y}]\n", "there is a fault kill-node already"},
		{"a Compose file", "services:\n  db:\n    image: redis\n", "redis.yaml:1: this is a Compose file, not an experiment"},
		{"role for roles", "role: {broker: n1}\n", "redis.yaml:1: role says how to ask a node whether it leads; did you mean roles?"},
		{"a role without a request", "role: {value: .state}\n", "redis.yaml:1: role: expected a request"},
		{"an unknown placeholder of role", aNode + aClient + aRead + "role: x ${adress}\n", "redis.yaml:5: ${adress} is not known here"},
		{"an unknown path for leaders", aNode + aClient + aRead + "leader-only: got\n", `redis.yaml:5: leader-only: no read path "got"`},
		{"a path for leaders without one", aNode + aClient + aRead + "leader-only: get\n", "redis.yaml:5: leader-only needs a way to find the leader"},
		{"writes to nobody", aNode + aClient + aRead + "writes: n2\n", `redis.yaml:5: no node "n2": expected n1`},
	} {
		t.Run(test.rule, func(t *testing.T) {
			if _, err := read(t, test.text); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got  %v\nwant %s", err, test.want)
			}
		})
	}
}

func TestPlaceholders(t *testing.T) {
	t.Setenv("SECRET", "x")
	values := map[string]string{"port": "7", "n2.port": "8"}
	for text, want := range map[string]string{
		"a ${port} b ${n2.port}":    "a 7 b 8",
		"$${port} costs $$5":        "${port} costs $5",
		"${SECRET} stays":           "${SECRET} stays",
		"$port ${port:-1} $(pwd) $": "$port ${port:-1} $(pwd) $",
	} {
		if got, err := fill(text, values); err != nil || got != want {
			t.Errorf("%q became %q, %v: want %q", text, got, err, want)
		}
	}
}

func TestPlaceholdersForAllNodes(t *testing.T) {
	s, err := read(t, "processes:\n  b: x ${nodes.port}\n  a: x\n"+aClient+aRead)
	must(t, err)
	if s.Shape(systems.Processes).Links != systems.CutAndSlowed {
		t.Error("${nodes.port} names no proxies")
	}
	address := func(node string) string { return node + ".test:80" }
	ofNode := s.nodeValues("a", "", address, func(to string, _ int) int { return map[string]int{"a": 1, "b": 2}[to] })
	for _, test := range []struct {
		values     map[string]string
		text, want string
	}{
		{s.clientValues("a", "", address, ""), "${nodes}; ${addresses}", "b=b.test:80 a=a.test:80; b.test:80 a.test:80"},
		{s.keyValues("", "k", address, ""), "${nodes.ip}", "b=b.test a=a.test"},
		{s.setupValues(address, ofNode), "${nodes.port}; ${nodes}", "b=2 a=1; b=b.test:80 a=a.test:80"},
		{ofNode, "${nodes.port}", "b=2 a=1"},
	} {
		if got, err := fill(test.text, test.values); err != nil || got != test.want {
			t.Errorf("%q became %q, %v: want %q", test.text, got, err, test.want)
		}
	}
	if _, err := fill("${nodes}", ofNode); err == nil {
		t.Error("a node was told addresses that go around the proxies")
	}
	s, err = read(t, "processes: {nodes: x, b: x}\n"+aClient+aRead)
	must(t, err)
	if got := s.clientValues("b", "", address, "")["nodes"]; got != "nodes.test:80" {
		t.Errorf("the address of a node called nodes is %q", got)
	}
}

// start starts a system of one node with a client of some kind, and makes a register.
func start(t *testing.T, node, client string) (systems.Running, systems.Registers, error) {
	t.Helper()
	s, err := read(t, "processes:\n  n1: "+node+"\nclient: "+client+"\n"+aRead)
	must(t, err)
	r, err := s.Start(t.Context(), systems.Processes, filepath.Join(t.TempDir(), "nodes"), systems.Needs{})
	if err != nil {
		return nil, nil, err
	}
	t.Cleanup(func() { must(t, r.Close()) })
	regs := r.Abilities().Registers("x", "register")
	t.Cleanup(func() { must(t, regs.Close()) })
	return r, regs, regs.Create(t.Context(), regs.Nodes()[0], "k", histories.Int(7)).Err
}

func withClient(how string) string { return owntest.Program + " client " + how + " ${address}" }

const good = owntest.Program + " node ${port}"

func TestWhatKeepsARunFromStartingIsNamed(t *testing.T) {
	needs.Declare(t, needs.Servers)
	for _, test := range []struct{ rule, node, client, want string }{
		{"a node ends at once", "echo no luck; exit 3", withClient("well"), "node n1 ended by itself (exit status 3)"},
		{"a node listens elsewhere", "sleep 100", withClient("well"), ", which is its ${port}"},
		{"the client is not there", good, "no-such-client", "the first write through n1 does not succeed: the client ended: "},
		{"the client crashes", good, "echo no module >&2; exit 1", "the client ended: no module"},
		{"the client keeps its answers back", good, withClient("silent"), "did not answer within 4s. Does it flush its output?"},
		{"the client forgets the id", good, withClient("no-id"), "without the id of the operation: send the operation back with its type changed"},
		{"the client forgets what it read", good, withClient("no-value"), "answered a read without a value"},
		{"the client is refused", good, withClient("refusing"), "read-only"},
	} {
		t.Run(test.rule, func(t *testing.T) {
			t.Parallel()
			_, regs, err := start(t, test.node, test.client)
			if err == nil {
				_, err = regs.Open(t.Context(), "n1", "get")
			}
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got  %v\nwant %s", err, test.want)
			}
		})
	}
}

func TestWhatIsReadIsInTheFormOfAHistory(t *testing.T) {
	one, two, text := histories.Int(1), histories.Int(2), histories.String("x")
	for _, test := range []struct {
		model      string
		read, want histories.Value
		odd        string // of a first read
	}{
		{"register", two, two, ""},
		{"register", histories.String("2"), two, ""},
		{"register", histories.Nil, histories.Nil, ""},
		{"register", text, text, "expected a number, or null"},
		{"counter", histories.Nil, histories.Int(0), ""},
		{"set", histories.Nil, histories.List(), ""},
		{"set", histories.List(two, histories.String("1")), histories.List(one, two), ""},
		{"set", two, two, "expected a list"},
		{"queue", histories.Nil, histories.Nil, ""},
	} {
		w := wordsOf(test.model)
		got := w.Normal(test.read)
		odd := w.Impossible(got)
		if got != test.want || (odd == nil) != (test.odd == "") || odd != nil && !strings.Contains(odd.Error(), test.odd) {
			t.Errorf("a %s read as %v is %v, %v", test.model, test.read, got, odd)
		}
	}
}

// TestALateAnswerIsNobodys pauses the node during a write: its answer must not be taken for
// that of the next operation, and a client that never answers is started again.
func TestALateAnswerIsNobodys(t *testing.T) {
	needs.Declare(t, needs.Servers)
	r, regs, err := start(t, good, withClient("well"))
	must(t, err)
	c, err := regs.Open(t.Context(), "n1", "")
	must(t, err)
	defer c.Close()
	do := func(f string, value histories.Value, within time.Duration) systems.Outcome {
		ctx, cancel := context.WithTimeout(t.Context(), within)
		defer cancel()
		return c.Invoke(ctx, systems.Op{F: f, Key: "k", Value: value})
	}
	before := c.Identity()
	must(t, r.Pause(t.Context(), "n1"))
	time.Sleep(300 * time.Millisecond) // a stop takes a moment
	if o := do("write", histories.Int(8), 50*time.Millisecond); o.Type != histories.Info {
		t.Errorf("a write without an answer is %v", o.Type)
	}
	if o := do("write", histories.Int(9), 50*time.Millisecond); o.Type != histories.Fail {
		t.Errorf("a write that was never sent is %v", o.Type)
	}
	must(t, r.Resume(t.Context(), "n1"))
	if o := do("read", histories.Nil, 5*time.Second); o.Value != histories.Int(8) || c.Identity() != before {
		t.Errorf("read %v, %v, by client %s after %s", o.Value, o.Err, c.Identity(), before)
	}
	must(t, r.Pause(t.Context(), "n1"))
	for do("read", histories.Nil, 50*time.Millisecond).Err == nil { // a stop takes a moment
	}
	if o := do("read", histories.Nil, 5*time.Second); o.Err == nil || !strings.Contains(o.Err.Error(), "is restarted") || c.Identity() == before {
		t.Errorf("of a client that is silent for long: %v", o.Err)
	}
	must(t, r.Resume(t.Context(), "n1"))
	if o := do("read", histories.Nil, 5*time.Second); o.Value != histories.Int(8) {
		t.Errorf("its successor read %v, %v", o.Value, o.Err)
	}
}

func BenchmarkClient(b *testing.B) {
	p := &program{among: new(clientProgramStats)}
	p.command.Path, p.command.Args = shell, []string{"-c", `exec "$STALEMATE_OWNTEST" client echo -`}
	p.command.Log = filepath.Join(b.TempDir(), "log")
	defer p.Close()
	for b.Loop() {
		if _, err := p.ask(b.Context(), operation{F: "write", Key: "k", Value: histories.Int(1)}); err != nil {
			b.Fatal(err)
		}
	}
}
