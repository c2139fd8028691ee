package own

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stalemate-io/stalemate/internal/driving/preflight"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/owntest"
)

// shelf serves /VERB/KEY/NUMBER/NUMBER on lists of numbers.
type shelf struct {
	refuses int // every so many requests
	misses  int // how many keys are absent for ever, as in a cache

	mu       sync.Mutex
	requests int
	lists    map[string][]int
}

func (s *shelf) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lists == nil {
		s.lists = map[string][]int{}
	}
	s.requests++
	parts := strings.Split(r.URL.Path+"//", "/")
	verb, key := parts[1], parts[2]
	n, _ := strconv.Atoi(parts[3])
	list := s.lists[key]
	switch {
	case s.refuses > 0 && s.requests%s.refuses == 0, verb == "strict" && len(list) == 0:
		w.WriteHeader(http.StatusInternalServerError)
	case verb == "oops":
		fmt.Fprintf(w, `{"error":"no user %s"}`, key)
	case verb == "set" && s.misses > 0 && n > 0:
		s.misses--
	case verb == "set":
		s.lists[key] = []int{n}
	case verb == "push":
		s.lists[key] = append(list, n)
	case len(list) == 0:
		fmt.Fprint(w, "{}")
	case verb == "swap":
		fmt.Fprintf(w, `{"swapped":%v}`, list[0] == n)
		if list[0] == n {
			list[0], _ = strconv.Atoi(parts[4])
		}
	case verb == "poll" && n == 0:
		fmt.Fprintf(w, `{"log":[[0,%d]]}`, list[0])
	default:
		all, _ := json.Marshal(list)
		fmt.Fprintf(w, `{"first":%d,"all":%s,"count":%d}`, list[0], all, len(list))
		if verb == "pop" {
			s.lists[key] = list[1:]
		}
	}
}

const (
	shelfGet      = "read: GET /get/${key}\n"
	shelfSet      = "write: GET /set/${key}/${value}\n"
	shelfRegister = shelfGet + shelfSet + "value: .first\n"
	shelfCAS      = shelfRegister + "cas: GET /swap/${key}/${expected}/${value}\n"
	shelfRule     = "answers: [{.swapped: false, means: failed}]"
)

func TestThePreflightNamesTheKeyToChange(t *testing.T) {
	t.Setenv("TOKEN", "hunter2")
	const queue = "value: .first\nenqueue: GET /push/${key}/${value}\n"
	const log = "value: .log\nsend: GET /push/${key}/${value}\n"
	for _, test := range []struct{ model, client, want string }{
		{"register", shelfRegister, ""},
		{"register", shelfGet + shelfSet + "value: .frist", `:5: client.value: what was written is at`},
		{"register", shelfGet + shelfSet, `:2: client.value: what was written is at`},
		{"register", shelfGet + "value: .first\nwrite: GET /set/${key}/7", "after the write of 0"},
		{"register", shelfGet + "value: .first\nwrite: GET /oops/${TOKEN}", `no user ${TOKEN}`},
		{"register", "read: GET /get/k\nwrite: GET /set/k/${value}\nvalue: .first", "is not absent"},
		{"register", "read: GET /strict/${key}\n" + shelfSet + "value: .first", "means absent"},
		{"cas-register", shelfCAS + shelfRule, ""},
		{"cas-register", shelfRegister, "client.cas: add it"},
		{"cas-register", shelfCAS, "to a cas means failed"},
		{"cas-register", shelfRegister + "cas: GET /swap/${key}/${value}/${expected}\n" + shelfRule, ":6: client.cas"},
		{"set", shelfGet + "value: .all\nadd: GET /push/${key}/${value}", ""},
		{"set", shelfGet + "value: .all\nadd: GET /set/${key}/${value}", ":5: client.add"},
		{"counter", shelfGet + "value: .count\nadd: GET /push/${key}", ""},
		{"counter", shelfGet + "value: .count\nadd: GET /set/${key}", ":5: client.add"},
		{"queue", queue + "dequeue: GET /pop/${key}", ""},
		{"queue", queue + "dequeue: GET /get/${key}", "is not empty"},
		{"log", log + "poll: GET /poll/${key}/${value}", ""},
		{"log", log + "poll: GET /poll/${key}", ":5: client.poll"},
		{"list-append", "txn: POST /get/k", "client.value"},
	} {
		r := served(t, test.model, test.client, &shelf{})
		must(t, r.Preflight(t.Context(), Preflight{Skip: true}))
		err := r.Preflight(t.Context(), Preflight{})
		if test.want == "" && err == nil {
			continue
		}
		m, ok := errors.AsType[*PreflightError](err)
		if !ok || m.Unserved || test.want == "" || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%+v:\n%v", test, err)
		}
	}
}

func TestThePreflightBearsWithAWeakSystem(t *testing.T) {
	shared := &shelf{}
	blind := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/get") {
			shared.ServeHTTP(w, r)
		}
	})
	for name, nodes := range map[string][]http.Handler{
		"refusals":                       {&shelf{refuses: 2}},
		"a key that stays absent":        {&shelf{misses: 1}},
		"a replica that gets nothing":    {&shelf{}, &shelf{}},
		"only a replica shows the write": {blind, shared},
	} {
		if err := served(t, "cas-register", shelfCAS+shelfRule, nodes...).Preflight(t.Context(), Preflight{}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestThePreflightOfAProgram(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()) // a try that fails keeps its folder
	s, err := read(t, aNode+aRead+"client: "+withClient("echo"))
	must(t, err)
	for _, workload := range []string{"register", "list-append"} {
		err := s.TryWith(t.Context(), systems.Processes, workload, Preflight{}, io.Discard)
		if err == nil || !containsAll(err.Error(), "asked", "answered", "taken as", "redis.yaml:4: client: ", "--skip-preflight") {
			t.Errorf("%s: %v", workload, err)
		}
	}
}

func TestDoubtfulAnswersAreCounted(t *testing.T) {
	r := served(t, "register", "write: GET /oops/x", &shelf{})
	if o := r.Create(t.Context(), "a", "k", preflight.Sample); o.Err == nil || !containsAll(r.DoubtfulAnswers(), "1 in all", "no user x") {
		t.Errorf("%v: %s", o.Type, r.DoubtfulAnswers())
	}
}

func TestADeathEndsEveryWaitAtTheStart(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()) // a try that fails keeps its folder
	const node = "processes:\n  n1: '" + owntest.Program + " node ${port} & until [ -e die ]; do sleep 0.02; done; echo panic: oh; seq 20; exit 2'\n"
	const hangs = ": touch die; sleep 1000\n"
	for _, rest := range []string{"client" + hangs, aClient + "setup" + hangs, aClient + "start: in-order\nready" + hangs} {
		s, err := read(t, node+aRead+rest)
		must(t, err)
		err = s.TryWith(t.Context(), systems.Processes, "register", Preflight{}, io.Discard)
		if !errors.As(err, new(*places.DiedError)) || !strings.Contains(err.Error(), "panic: oh") {
			t.Errorf("%s: %v", rest, err)
		}
	}
}

func TestTheFolderOfANodeIsEmptyAlsoAfterAWipe(t *testing.T) {
	s, err := read(t, "processes:\n  n1: ls -A ${dir} >> ${dir}/../found; touch ${dir}/data; exec "+good+"\n"+aClient+aRead)
	must(t, err)
	if err := places.FindDisks(t.Context(), systems.Processes); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	running, err := s.Start(t.Context(), systems.Processes, dir, systems.Needs{Hardware: systems.Disks})
	must(t, err)
	defer running.Close()
	c := running.(*cluster)
	must(t, c.Kill(t.Context(), "n1"))
	must(t, c.Machine("n1").Wipe())
	must(t, c.Start(t.Context(), "n1"))
	if found, err := os.ReadFile(filepath.Join(dir, "found")); err != nil || len(found) > 0 {
		t.Errorf("the node found %q, %v", found, err)
	}
}
