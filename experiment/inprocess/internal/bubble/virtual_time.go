package bubble

import (
	"io"
	"log"
	"os"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
)

// virtualTime has what differs between a worker with the seeded runtime and one with testing/synctest, which is all
// that other platforms have.
type virtualTime interface {
	// serveAll lets a worker serve requests in virtual time.
	serveAll(w *worker, requests <-chan request)
	beginRun(r request)
	// outputOf returns what a node logs to.
	outputOf(s virtual.IncarnationID, log io.Writer) io.Writer
	noteCrash(s virtual.IncarnationID)
	// MayFail is called before a goroutine gets an injected disk error. If it returns false, the node
	// crashes instead. See virtual.Supervisor.
	MayFail(s virtual.IncarnationID) bool
	// remarkOnRealResources is called when the load begins, and before each crash.
	remarkOnRealResources()
	// awaitNodes waits until only some goroutines are left, and otherwise describes the others.
	awaitNodes(goroutines int) string
	// repeatsRuns reports whether a seed always gives the same run.
	repeatsRuns() bool
	// stopsForLocks reports whether the clock stands while a goroutine waits for a mutex.
	stopsForLocks() bool
	// minStalledChecks is how often the watchdog finds the clock stopped before it looks at the goroutines.
	minStalledChecks() int
}

func newVirtualTime() virtualTime {
	if seeded.Active() {
		return seededTime{}
	}
	return new(synctestTime)
}

// seededTime has little to do. The seeded runtime ends a node alone, notices its exit, and sees its system calls.
type seededTime struct{}

// serveAll serves one request, since each run needs a new process.
func (seededTime) serveAll(w *worker, requests <-chan request) {
	_ = os.Setenv("NO_PROXY", "*") // no proxy is on the nodes' network
	log.SetOutput(os.Stderr)
	if r, ok := <-requests; ok {
		w.kernel = kernel.New(sendRemark)
		seeded.Run(w.kernel, func() { w.serve(r) })
	}
}

func (seededTime) beginRun(request)                                          {}
func (seededTime) outputOf(_ virtual.IncarnationID, log io.Writer) io.Writer { return log }
func (seededTime) noteCrash(virtual.IncarnationID)                           {}
func (seededTime) MayFail(virtual.IncarnationID) bool                        { return true }
func (seededTime) remarkOnRealResources()                                    {}
func (seededTime) awaitNodes(int) string                                     { return "" }
func (seededTime) repeatsRuns() bool                                         { return true }
func (seededTime) stopsForLocks() bool                                       { return false }
func (seededTime) minStalledChecks() int                                     { return seededLooks }
