package zkcompare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

type fakeZnode struct {
	data   string
	stat   zk.Stat
	hidden bool
}

// fakeEnsemble has one log of transactions, of which each server has applied some. Each request may add to the
// log, and lets its server catch up by a random amount.
type fakeEnsemble struct {
	mu      sync.Mutex
	random  *rand.Rand
	log     []func(zxid int64, tree map[string]fakeZnode)
	servers map[string]*fakeServer
	busy    bool // clients write
	digests bool
}

type fakeServer struct {
	of          *fakeEnsemble
	tree        map[string]fakeZnode
	zxid        int64
	digests     string
	stuck, down bool
	answers     map[string]string // by word, in place of the true ones
	reads       []time.Time
}

func newFake(seed uint64, paths ...string) *fakeEnsemble {
	e := &fakeEnsemble{random: rand.New(rand.NewPCG(seed, 0)), servers: map[string]*fakeServer{}}
	for _, name := range []string{"a", "b", "c"} {
		e.servers[name] = &fakeServer{of: e, tree: map[string]fakeZnode{"/": {}}}
		for _, p := range paths {
			e.servers[name].tree[p] = fakeZnode{data: p}
		}
	}
	return e
}

func (e *fakeEnsemble) write() {
	p, remove := fmt.Sprint("/hot", e.random.IntN(4)), e.random.IntN(3) == 0
	e.log = append(e.log, func(zxid int64, tree map[string]fakeZnode) {
		z, exists := tree[p]
		if !exists {
			z.stat.Czxid = zxid
		}
		z.data = fmt.Sprint(zxid)
		z.stat.Mzxid = zxid
		z.stat.Version++
		tree[p] = z
		if remove {
			delete(tree, p)
		}
	})
}

// step lets time pass for a server. The lock is held.
func (s *fakeServer) step() {
	if s.of.busy && s.of.random.IntN(3) == 0 {
		s.of.write()
	}
	for !s.stuck && s.zxid < int64(len(s.of.log)) && s.of.random.IntN(4) > 0 {
		s.zxid++
		s.of.log[s.zxid-1](s.zxid, s.tree)
		if s.zxid%8 == 0 {
			s.digests += fmt.Sprintf("%x: %d\n", s.zxid, 1+len(fmt.Sprint(s.tree)))
		}
	}
}

func (s *fakeServer) Children(p string) (names []string, _ *zk.Stat, _ error) {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	for child := range s.tree {
		if child != "/" && path.Dir(child) == p {
			names = append(names, path.Base(child))
		}
	}
	return names, nil, nil
}

func (s *fakeServer) Get(p string) ([]byte, *zk.Stat, error) {
	names, _, _ := s.Children(p)
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	s.step()
	s.reads = append(s.reads, time.Now())
	z, exists := s.tree[p]
	z.stat.NumChildren = int32(len(names))
	switch {
	case !exists:
		return nil, nil, zk.ErrNoNode
	case z.hidden:
		return nil, nil, zk.ErrNoAuth
	}
	return []byte(z.data), &z.stat, nil
}

func (s *fakeServer) Close() error { return nil }

func (e *fakeEnsemble) send(_ context.Context, server, word string) (string, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.servers[server]
	s.step()
	switch {
	case s.down:
		return "", errors.New("refused")
	case s.answers[word] != "":
		return s.answers[word], nil
	case word == "hash" && e.digests:
		return s.digests, nil
	case word != "srvr":
		return word + " is not executed because it is not in the whitelist.\n", nil
	}
	zxid := s.zxid
	s.step() // a real server counts later too
	mode := "follower"
	if server == "a" {
		mode = "leader"
	}
	return fmt.Sprintf("Zxid: %#x\nMode: %s\nNode count: %d\n", zxid, mode, len(s.tree)), nil
}

// watch watches for some virtual time, and returns all that is said.
func (e *fakeEnsemble) watch(t *testing.T, subtree string, length time.Duration) (said string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := NewWatch(Ensemble{
			Servers: slices.Sorted(maps.Keys(e.servers)), Send: e.send,
			Open: func(ctx context.Context, server string) (Session, error) {
				_, err := e.send(ctx, server, "srvr")
				return e.servers[server], err
			},
		}, subtree, 100)
		ctx, cancel := context.WithTimeout(t.Context(), length)
		defer cancel()
		w.Run(ctx, nil)
		wrong, open := w.Verdict()
		said = fmt.Sprintf("wrong: %q, open: %q, not checked: %q, %s", wrong, open, w.NotChecked(), w.Headline())
	})
	return said
}

func TestLagIsNeverDivergence(t *testing.T) {
	for seed := range uint64(scale.Count(t, 200)) {
		e := newFake(seed, "/cold")
		e.busy = true
		e.digests = seed%2 == 0
		e.servers["c"].stuck = seed%5 == 0
		if said := e.watch(t, "/", 3*time.Minute); !strings.HasPrefix(said, "wrong: []") {
			t.Fatalf("seed %d: %s", seed, said)
		}
	}
}

func TestWhatAWatchFinds(t *testing.T) {
	missing := func(e *fakeEnsemble) {
		delete(e.servers["c"].tree, "/x/y")
		delete(e.servers["c"].tree, "/x/y/z")
	}
	other := func(e *fakeEnsemble) { e.servers["a"].tree["/x/y/z"] = fakeZnode{data: "secret data"} }
	busy := func(damage func(*fakeEnsemble)) func(*fakeEnsemble) {
		return func(e *fakeEnsemble) {
			e.busy = true
			e.digests = true
			damage(e)
		}
	}
	for _, c := range []struct {
		name, subtree string
		damage        func(*fakeEnsemble)
		says          string // parts separated by "&"; one that begins with "!" must be absent
	}{
		{"healthy", "", func(*fakeEnsemble) {}, "wrong: [], open: []&same number of znodes&what the znodes contain"},
		{"healthy, with digests", "", busy(func(*fakeEnsemble) {}), "wrong: []&same digest&!what the znodes contain"},
		{"missing", "", missing, "the number of znodes is 2 on c, but 4 on a and b&--compare /"},
		{"other data", "", busy(other), "the digest is&on a, but"},
		{"a server is down", "", func(e *fakeEnsemble) { e.servers["b"].down = true }, `wrong: [], open: ["b did not answer"]&the data of b`},
		{"the same subtree", "/x", func(*fakeEnsemble) {}, "wrong: [], open: []&compared: 3&outside /x"},
		{"a missing znode", "/", busy(missing), "/x/y is missing on c, but present on a and b&!/x/y/z"},
		{"another content", "/", other, "/x/y/z has version 0 (11 bytes&!secret"},
		{"hidden", "/", func(e *fakeEnsemble) {
			other(e)
			e.servers["a"].tree["/x/y"] = fakeZnode{hidden: true}
		}, "wrong: []&an ACL hides: 1"},
		{"no such subtree", "/nothing", func(*fakeEnsemble) {}, "does not exist"},
		{"without one server", "/", func(e *fakeEnsemble) { e.servers["b"].down = true }, `open: ["b did not answer" "the znodes of b were not compared`},
		{"a server stays behind", "/", func(e *fakeEnsemble) {
			e.log = append(e.log, func(_ int64, tree map[string]fakeZnode) { delete(tree, "/x/y/z") })
			e.servers["b"].stuck = true
		}, "wrong: []&b is behind"},
		{"many differences", "/", func(e *fakeEnsemble) {
			for i := range 50 {
				e.servers["a"].tree[fmt.Sprintf("/n%02d", i)] = fakeZnode{}
			}
		}, "/n09 is&!/n10&stopped after 10"},
	} {
		e := newFake(1, "/x", "/x/y", "/x/y/z")
		c.damage(e)
		said := e.watch(t, c.subtree, 50*time.Second)
		for part := range strings.SplitSeq(c.says, "&") {
			if part, lacks := strings.CutPrefix(part, "!"); strings.Contains(said, part) == lacks {
				t.Errorf("%s: %q is wrongly there or missing in\n%s", c.name, part, said)
			}
		}
	}
}

func TestAWalkKeepsItsRate(t *testing.T) {
	var paths []string
	for i := range 300 {
		paths = append(paths, fmt.Sprint("/n", i))
	}
	e := newFake(1, paths...)
	e.watch(t, "/", 30*time.Second)
	reads := e.servers["a"].reads
	if len(reads) != 301 || reads[300].Sub(reads[0]) < 2900*time.Millisecond {
		t.Errorf("%d reads in %v, want 301 at 100 a second", len(reads), reads[len(reads)-1].Sub(reads[0]))
	}
}

func TestAnInterruptedWalkKeepsWhatItFound(t *testing.T) {
	paths := []string{"/odd", "/wide"}
	for i := range 300 {
		paths = append(paths, fmt.Sprint("/wide/n", i))
	}
	e := newFake(1, paths...)
	e.servers["a"].tree["/odd"] = fakeZnode{}
	if said := e.watch(t, "/", time.Second); !strings.Contains(said, "/odd has") {
		t.Error(said)
	}
}

func TestMismatchesCountOnlyWhileTheyGrow(t *testing.T) {
	s := newSummaries()
	for i, step := range []struct {
		mismatchCount
		differences, doubts int
	}{
		{mismatchCount{4, 10, 10, nil}, 0, 1},
		{mismatchCount{4, 10, 11, nil}, 0, 1},
		{mismatchCount{4, 12, 12, nil}, 0, 0},
		{mismatchCount{5, 13, 13, nil}, 1, 0},
		{mismatchCount{5, 13, 13, nil}, 1, 0},
		{mismatchCount{0, 13, 13, nil}, 0, 0},
	} {
		s.compareMismatches(map[string]mismatchCount{"a": step.mismatchCount})
		if len(s.describeDifferences()) != step.differences || len(s.describeUnconfirmed()) != step.doubts {
			t.Errorf("step %d: %q, doubts %q", i, s.describeDifferences(), s.describeUnconfirmed())
		}
	}
}

func TestRolesAndDamagedAnswers(t *testing.T) {
	const leads = "Zxid: 0x400000000\nMode: leader\nNode count: 1\n"
	for _, test := range []struct{ word, a, c, want string }{
		{"srvr", leads, "", `wrong: [], open: []`},
		{"srvr", leads, "Zxid: 0x300000007\nMode: leader\n", `wrong: ["two leaders: c is a stale leader of epoch 3, while a leads epoch 4"]`},
		{"srvr", leads, leads, `wrong: [], open: ["more than one leader: a and c`},
		{"srvr", "", "Mode: leader\n", `wrong: ["more than one leader: a and c`},
		{"srvr", "", "Mode: standalone\n", `wrong: ["c is standalone`},
		{"srvr", "This ZooKeeper instance is not currently serving requests\n", "", `wrong: [], open: ["no leader answered" "a does not serve`},
		{"srvr", "srvr is not executed because it is not in the whitelist.\n", "", `open: [], not checked: ["the role of a`},
		{"srvr", "", "Zxid: 0xg\n", `open: ["an answer of c was not understood`},
		{"mntr", "", "zk_znode_count\t1.6308337E7\nzk_digest_mismatches_count\t25.0\n", `open: ["digests did not match on c`},
		{"mntr", "", "zk_digest_mismatches_count\tNaN\n", `open: ["an answer of c was not understood`},
	} {
		e := newFake(1)
		e.servers["a"].answers = map[string]string{test.word: test.a}
		e.servers["c"].answers = map[string]string{test.word: test.c}
		if said := e.watch(t, "", 10*time.Second); !strings.Contains(said, test.want) {
			t.Errorf("%+v: %s", test, said)
		}
	}
}
