package redis

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestWhatAnErrorMeansForAWrite(t *testing.T) {
	for text, want := range map[string]histories.Type{
		"READONLY You can't write against a read only replica. script: 1f, on @user_script:4.":                    histories.Fail,
		"ERR Error running script (call to f_1f): @user_script:4: -READONLY You can't write against a read only…": histories.Fail,
		"NOREPLICAS Not enough good replicas to write.":                                                           histories.Fail,
		"LOADING Redis is loading the dataset in memory":                                                          histories.Fail,
		"WRONGTYPE Operation against a key holding the wrong kind of value":                                       histories.Info,
		"ERR a value that says READONLY":                                                                          histories.Info,
	} {
		if got := writeType(redis.Error(text)); got != want {
			t.Errorf("%s: %v, want %v", text, got, want)
		}
	}
	for _, err := range []error{io.EOF, context.DeadlineExceeded, errors.New("READONLY is what a proxy says")} {
		if got := writeType(err); got != histories.Info {
			t.Errorf("%v: %v, want info", err, got)
		}
	}
}

// TestAWriteWithoutAnAnswerIsUnknown has one server say that it is the master and nothing else,
// and another refuse the connection.
func TestAWriteWithoutAnAnswerIsUnknown(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		_, _ = conn.Read(make([]byte, 100))
		_, _ = io.WriteString(conn, "*1\r\n$6\r\nmaster\r\n")
		_, _ = io.Copy(io.Discard, conn)
	}()
	write := func() systems.Outcome {
		r := &registers{directory: &directory{names: []string{"r1"}, address: func(string) string { return l.Addr().String() }}, masters: masters{named: "r1"}}
		c := &client{registers: r, node: "r1"}
		defer func() {
			if err := c.Close(); err != nil {
				t.Error("closing the client: ", err)
			}
		}()
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		return c.Invoke(ctx, systems.Op{F: "write", Key: "k", Value: histories.Int(1)})
	}
	if o := write(); o.Type != histories.Info || o.Err == nil {
		t.Errorf("without an answer the write is %v: %v", o.Type, o.Err)
	}
	l.Close()
	if o := write(); o.Type != histories.Fail || o.Err == nil {
		t.Errorf("without a connection the write is %v: %v", o.Type, o.Err)
	}
}

func TestClientsBesideAnOldMasterStayThere(t *testing.T) {
	r := &registers{directory: &directory{names: []string{"r1", "r2", "r3"}}, masters: masters{named: "r2", believing: []string{"r1", "r2"}}}
	for _, c := range []struct{ node, path, want string }{
		{"r1", "", "r1"}, {"r2", "", "r2"}, {"r3", "", "r2"},
		{"r1", pathMaster, "r1"}, {"r3", pathMaster, "r2"},
		{"r1", pathReplica, "r3"}, {"r2", pathReplica, "r3"}, {"r3", pathReplica, "r3"},
		{"r2", pathAny, "r3"},
	} {
		if got, err := r.route(c.node, c.path, 1); got != c.want || err != nil {
			t.Errorf("a client beside %s goes to %q along path %q, want %s; %v", c.node, got, c.path, c.want, err)
		}
	}
}

func TestAMasterThatIsCutOff(t *testing.T) {
	needs.Declare(t, needs.Servers)
	if _, _, err := Software.Find(t.Context(), ""); err != nil {
		t.Skip("no Redis to run: ", err)
	}
	cutOff(t, systems.Processes)
}

func TestAContainedMasterThatIsCutOff(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	cutOff(t, systems.Containers)
}

// cutOff cuts the master off until a replica is promoted, and writes at both. What the old one
// took is lost, unless the client asked for a replica that has it: then it is unknown.
func cutOff(t *testing.T, place systems.Place) {
	s := NewSystem()
	s.Bear(2 * time.Second) // on a busy machine, less causes a second failover
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	running, err := s.Start(ctx, place, t.TempDir(), systems.Needs{})
	if err != nil {
		t.Fatal(err)
	}
	defer running.Close()
	c := running.(*cluster)
	adoptCluster(ctx, t, c, s.silence)
	keys := c.Registers("test", "versioned-register").(*registers)
	if o := keys.Create(ctx, keys.Nodes()[0], "k", histories.Int(0)); o.Err != nil {
		t.Fatal(o.Err)
	}
	open := func(node, path string) systems.Client {
		client, err := keys.Open(ctx, node, path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { client.Close() })
		return client
	}
	write := func(node string, value int64) systems.Outcome {
		return open(node, "").Invoke(ctx, systems.Op{F: "write", Key: "k", Value: histories.Int(value)})
	}
	c.wait = 2 // a replica that lacks the write would lose it
	if o := write("r3", 1); o.Type != histories.OK || o.Version != histories.At(2) || o.Node != "r1" {
		t.Fatalf("a write is %+v", o)
	}
	// The same compare-and-set succeeds once, and then loses to itself.
	cas := systems.Op{F: "cas", Key: "other", Value: histories.Int(1), Conditional: true}
	swapper := open("r1", "")
	if err := errors.Join(keys.Create(ctx, "r1", cas.Key, histories.Int(0)).Err, swapper.Prepare(ctx, &cas)); err != nil {
		t.Fatal(err)
	}
	if first, second := swapper.Invoke(ctx, cas), swapper.Invoke(ctx, cas); first.Type != histories.OK || !second.Conflict {
		t.Fatalf("a compare-and-set is %+v, and then %+v", first, second)
	}
	c.wait = 0

	if c.Links() == nil {
		t.Skip("links cannot be broken here")
	}
	others := append(slices.Clone(c.Nodes()[1:]), c.Dependencies()...)
	links := func(do func(from, to string) error) {
		for _, other := range others {
			if err := errors.Join(do("r1", other), do(other, "r1")); err != nil {
				t.Fatal(err)
			}
		}
	}
	links(c.Links().Cut)
	err = systems.Await(ctx, c, "a new master", func() error {
		if leader, err := c.Leader(ctx); err != nil || leader == "r1" {
			return errors.Join(err, errors.New("r1 still leads"))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	leader, _ := c.Leader(ctx)
	for _, node := range c.Nodes() {
		role, err := c.Leadership().Roles(ctx, node)
		leads := node == "r1" || node == leader
		if err != nil || !role[0].Known || role[0].Leads != leads || (leads && role[0].Unelected != (node == "r1")) {
			t.Errorf("%s has replaced r1, and %s says %+v, %v", leader, node, role, err)
		}
	}
	if o := write("r1", 2); o.Type != histories.OK || o.Node != "r1" {
		t.Errorf("at the old master a write is %+v", o)
	}
	c.wait = 1
	short, stop := context.WithTimeout(ctx, 2*time.Second)
	defer stop()
	if o := open("r1", "").Invoke(short, systems.Op{F: "write", Key: "k", Value: histories.Int(3)}); o.Type != histories.Info || o.Err == nil {
		t.Errorf("a write that no replica has is %+v", o)
	}
	if o := write(leader, 4); o.Type != histories.OK || o.Node != leader {
		t.Errorf("at the new master a write is %+v", o)
	}
	links(c.Links().Heal)

	reader := open("r1", pathAny)
	err = systems.Await(ctx, c, "the old master to follow the new one", func() error {
		m := c.look(ctx)
		o := reader.Invoke(ctx, systems.Op{F: "read", Key: "k", Path: pathAny})
		if len(m.believing) > 1 || o.Value != histories.Int(4) {
			return errors.Join(o.Err, errors.New("it does not yet"))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := keys.Close(); err != nil {
		t.Fatal(err)
	}
	log, err := c.Log("test")
	if err != nil {
		t.Fatal(err)
	}
	var left []histories.Value
	for _, w := range log.Writes {
		if w.Key == histories.String(cas.Key) {
			continue
		}
		left = append(left, w.Value)
	}
	if want := []histories.Value{histories.Int(0), histories.Int(1), histories.Int(4)}; !slices.Equal(left, want) {
		t.Errorf("left are %v, want %v", left, want)
	}
}
