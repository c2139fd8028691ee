package bubble

import (
	"encoding/json"
	"os"
	"path"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
)

// calls has the results of the calls that have ended in each test that is running.
var (
	calls   = map[string][]string{}
	callsMu sync.Mutex
)

// Enter is called once by each function that does runs for a test.
//
// In the test's own process it calls do with a lab, and returns the result. In a worker it serves that
// lab, and does not return. To get there, the worker runs the test from its beginning. An earlier call
// then returns what it returned in the test's own process, with again set.
func Enter(t *testing.T, store virtual.System, flags []lab.Flag, do func(*Lab) string) (result string, again bool) {
	t.Helper()
	number := countCalls(t)
	text, isWorker := os.LookupEnv(workerVariable)
	if !isWorker {
		preventCaching()
		l := &Lab{
			store: store, flags: flags, assignment: assignmentOf(t), dir: t.TempDir(),
			mains: builtMains(t, store.Programs), program: seededProgram(t), processors: make(chan struct{}, runtime.GOMAXPROCS(0)),
		}
		l.store.Seeded = l.IsSeeded()
		l.Ready = time.Now()
		defer l.close()
		result = do(l)
		rememberResult(t, result)
		return result, false
	}
	var a assignment
	if err := json.Unmarshal([]byte(text), &a); err != nil {
		t.Fatalf("%s: %v", workerVariable, err)
	}
	if earlier := a.Earlier[t.Name()]; number < len(earlier) {
		rememberResult(t, earlier[number])
		return earlier[number], true
	}
	if t.Name() == a.Test {
		serveRequests(t, store)
	}
	t.SkipNow()
	return "", true
}

// countCalls returns how many calls a test has made.
func countCalls(t *testing.T) int {
	callsMu.Lock()
	defer callsMu.Unlock()
	results, known := calls[t.Name()]
	if !known {
		calls[t.Name()] = nil
		t.Cleanup(func() {
			callsMu.Lock()
			defer callsMu.Unlock()
			delete(calls, t.Name())
		})
	}
	return len(results)
}

func rememberResult(t *testing.T, result string) {
	callsMu.Lock()
	defer callsMu.Unlock()
	calls[t.Name()] = append(calls[t.Name()], result)
}

func assignmentOf(t *testing.T) assignment {
	callsMu.Lock()
	defer callsMu.Unlock()
	a := assignment{Test: t.Name(), Earlier: map[string][]string{}}
	for name := t.Name(); name != "."; name = path.Dir(name) {
		a.Earlier[name] = slices.Clone(calls[name])
	}
	return a
}
