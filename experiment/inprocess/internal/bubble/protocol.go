package bubble

import (
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
)

// The test sends requests to a worker's standard input, as lines of JSON. The worker's notes share one pipe
// with all that it prints, so that they keep their order. Each is a line of JSON after noteMark.
const noteMark = "\x00stalemate "

// workerVariable is in the environment of a worker, and holds its assignment as JSON.
const workerVariable = "STALEMATE_WORKER"

// assignment says which call of Enter a worker serves.
type assignment struct {
	Test string
	// Earlier has the results of the calls before it, by the names of the test and of its parent tests.
	Earlier map[string][]string
}

// request asks for a run, or with Enough for an early end of the one in progress.
type request struct {
	Enough bool

	Store string
	Flags []lab.Flag
	// Searching is set for a trial of a hunt's search, which may be told that it is enough. Few such trials are
	// kept, so they write their histories in batches.
	Searching bool
	// Ignore has the known symptoms. A broken invariant among them does not end the run.
	Ignore lab.Ignored
	// Mains has the built program for each of virtual.System.Programs.
	Mains []seeded.Main
	// Now is the real time.
	Now time.Time
	learnedFacts
}

// learnedFacts is what earlier runs have shown.
type learnedFacts struct {
	virtual.Facts
	// FatalCalls are the places in the source at which an injected error has ended the process.
	FatalCalls []string
	// Ports replaces the setting of that name if it is true.
	Ports bool
	// No worker needs these. left is the first runEnd.Left.
	left         string
	awaitedInput bool
	remarks      []kernel.Remark
}

// workerMessage is what a worker sends to the test's own process. One of its fields is set.
type workerMessage struct {
	// Ready says that the worker has reached its call.
	Ready bool `json:",omitempty"`
	// CutAfter is the number of moves after which a seeded run ends, since it was told that it is enough.
	CutAfter int `json:",omitempty"`
	// Dir is the folder of the run that has begun.
	Dir string `json:",omitempty"`
	// EarlyCrash tells of a crash before the load.
	EarlyCrash *earlyCrash            `json:",omitempty"`
	Crashed    *virtual.IncarnationID `json:",omitempty"`
	Erred      *erredCall             `json:",omitempty"`
	Exiting    *virtual.Exit          `json:",omitempty"`
	// LoadBegan tells that the cluster has formed.
	LoadBegan bool           `json:",omitempty"`
	Remark    *kernel.Remark `json:",omitempty"`
	Stalled   *clockStall    `json:",omitempty"`
	Done      *runEnd        `json:",omitempty"`
}

type earlyCrash struct{ Node, Story string }

// erredCall is about to get an injected error.
type erredCall struct {
	virtual.IncarnationID
	Call string
}

// clockStall says that the clock has stopped. The worker then exits.
type clockStall struct {
	Why string
	// Start identifies the node start to which the blamed goroutine belongs, if it is known.
	Start virtual.IncarnationID
	// OnDisk is set if some call waited for a disk.
	OnDisk bool
}

// runEnd is what a worker reports at the end of a run.
type runEnd struct {
	lab.Progress
	Facts virtual.Facts
	// Failure is why the run failed, if it did. Mistake is what is wrong with the test, if anything is.
	Failure, Mistake string
	// Left describes the goroutines that nodes have left, if there are any.
	Left string
	// LoadBegan is set if the cluster came up, and took the first writes.
	LoadBegan bool
	// AwaitedInput is set if a node has waited for its standard input.
	AwaitedInput bool
	// TestFailed is set if a node has called a method such as Error of the test.
	TestFailed bool
	// Invariant is the first invariant that the nodes have broken, if any. IgnoredInvariant is the
	// first broken invariant that is already known, and so is ignored.
	Invariant, IgnoredInvariant string
}
