package kernel

import (
	"fmt"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// A Remark tells the user of something that a node has done, and that limits what a pass or a finding means.
type Remark struct {
	Text string
	// Example, such as a path, and the Caller in the tested program may be empty.
	Example, Caller string
}

func (r Remark) String() string {
	text := r.Text
	if r.Example != "" {
		text += fmt.Sprintf(": %.200q", r.Example)
	}
	if r.Caller != "" {
		text += ", in " + r.Caller
	}
	return text
}

// Kind returns what is the same for the remarks that only repeat each other.
func (r Remark) Kind() Remark { return Remark{Text: r.Text, Caller: r.Caller} }

// The texts of remarks.
const (
	wroteOutside      = "no fault reaches what a node writes outside its Dir"
	wroteMapped       = "power losses drop nothing from the files that nodes have mapped into memory for writing"
	usedEarlyFile     = "no fault reaches a descriptor that was opened before the run"
	usedEarlySocket   = "a node cannot use a real socket that was opened before the run"
	readSource        = "all nodes get the same file from the folder of the test, since their Dir lacks it"
	guestCalledC      = "C code has the real clock and network, and no fault of a disk reaches the files that it writes"
	postedCallFailed  = "the real disk has refused a write that a node was told had succeeded"
	outranChild       = "a child process did not end within seconds, so the clock went on without it, and plays may differ"
	changedSource     = "a node cannot change the test's own files, so a call has failed with EROFS"
	sharedUmask       = "all nodes in one process share a umask that is not set through package syscall"
	foreignUnixSocket = "a node reaches only the Unix sockets that its own Go code has bound"
	recoveredPanic    = "a node has recovered from a panic, and logged it"
)

var textsOfOccurrences = [...]string{
	seeded.CalledC:         "C code has the real clock, network and disk, no fault reaches it, and its state outlives a kill",
	seeded.StartedChild:    "a child process has the real clock, network and disk, and no fault reaches it",
	seeded.LookedUpRecords: "DNS has only the names and addresses of nodes, so a query has found nothing",
	seeded.Spun:            "a goroutine did not wait, and was slowed by over a second so that the clock could move",
}

// reportRemarkOnce reports the first remark of each kind. The caller must hold the lock.
func (k *Kernel) reportRemarkOnce(r Remark) {
	if !k.reported[r.Kind()] {
		k.reported[r.Kind()] = true
		k.report(r)
	}
}

func (k *Kernel) Notice(what seeded.Occurrence) {
	k.remarkFromNode(textsOfOccurrences[what], "")
	if what != seeded.StartedChild {
		return
	}
	seeded.AsKernel(func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		if p := k.processes[seeded.Current()]; p != nil {
			k.expectChild(p)
		}
	})
}

func (k *Kernel) Recovered(value any) { k.remarkFromNode(recoveredPanic, fmt.Sprint(value)) }

func (k *Kernel) remarkFromNode(text, example string) {
	seeded.AsKernel(func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		if p := k.processes[seeded.Current()]; p != nil && !p.ended {
			k.reportRemarkOnce(Remark{Text: text, Example: example, Caller: seeded.OwnStack().ProgramCaller()})
		}
	})
}
