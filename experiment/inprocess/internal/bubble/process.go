package bubble

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
)

// workerProcess is a worker, as the test's own process sees it.
type workerProcess struct {
	cmd    *exec.Cmd
	input  io.WriteCloser
	output *bufio.Reader
	pipe   *os.File // from which output reads
}

// configureAsWorker makes a worker of a command that starts the test. Its temporary files go to a folder.
func configureAsWorker(cmd *exec.Cmd, a assignment, dir string) {
	assigned, _ := json.Marshal(a) // strings can be encoded
	cmd.Args = append(cmd.Args, "-test.run="+testreports.Pattern(a.Test), "-test.v=true")
	cmd.Args = append(cmd.Args, workerArguments(flag.CommandLine, testArguments)...)
	cmd.Dir = testreports.PackageDir
	cmd.Env = append(cmd.Environ(),
		workerVariable+"="+string(assigned),
		"GODEBUG="+strings.TrimPrefix(os.Getenv("GODEBUG")+",tracebacklabels=1", ","),
		"GORACE="+os.Getenv("GORACE")+" halt_on_error=1 atexit_sleep_ms=0",
		testreports.Variable+"="+dir, "GOTMPDIR="+dir)
}

func startWorker(cmd *exec.Cmd) (*workerProcess, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer writer.Close()
	cmd.Stdout = writer
	cmd.Stderr = writer
	input, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("starting the test as a worker: %w", err), reader.Close())
	}
	return &workerProcess{cmd: cmd, input: input, output: bufio.NewReader(reader), pipe: reader}, nil
}

// requestOutcome is what became of a request.
type requestOutcome struct {
	// ready is set if the worker has reached its call, and dir if the run has begun.
	ready   bool
	dir     string
	crashed map[virtual.IncarnationID]bool
	// erred has the calls that got an injected error, in their order.
	erred      []erredCall
	exiting    *virtual.Exit
	stalled    *clockStall
	done       *runEnd
	cutAfter   int
	earlyCrash *earlyCrash
	loadBegan  bool
	remarks    []kernel.Remark
	// printed is the end of all else that the worker printed.
	printed []byte
	// exit is how the worker ended, if the run is not done.
	exit error
}

// earlyEndPollInterval is how often the test asks whether a run should end early.
const earlyEndPollInterval = 100 * time.Millisecond

// serveRequest sends a request, and reads until it is done or the worker has ended. enough may be nil.
func (p *workerProcess) serveRequest(ctx context.Context, r request, enough func() bool) *requestOutcome {
	defer context.AfterFunc(ctx, p.kill)()
	p.send(r)
	var asking sync.WaitGroup
	defer asking.Wait()
	ended := make(chan struct{})
	defer close(ended)
	if enough != nil {
		asking.Go(func() { p.endEarly(enough, ended) })
	}
	a := &requestOutcome{crashed: map[virtual.IncarnationID]bool{}}
	for a.done == nil {
		line, err := p.output.ReadBytes('\n')
		a.takeLine(line)
		if err != nil {
			a.exit = p.stop()
			break
		}
	}
	return a
}

func (p *workerProcess) send(r request) {
	_ = json.NewEncoder(p.input).Encode(r) // if the worker is gone, its output says why
}

func (p *workerProcess) endEarly(enough func() bool, ended <-chan struct{}) {
	for !enough() {
		select {
		case <-time.After(earlyEndPollInterval):
		case <-ended:
			return
		}
	}
	p.send(request{Enough: true})
}

// minKeptOutput is how many bytes of a worker's output are kept at least.
const minKeptOutput = 256 << 10

func (a *requestOutcome) takeLine(line []byte) {
	printed, text, isNote := bytes.Cut(line, []byte(noteMark))
	if len(a.printed) > 2*minKeptOutput {
		a.printed = slices.Delete(a.printed, 0, minKeptOutput)
	}
	a.printed = append(a.printed, printed...)
	var n workerMessage
	if !isNote || json.Unmarshal(text, &n) != nil { // the worker may have ended within a note
		return
	}
	a.ready = true
	a.dir = cmp.Or(n.Dir, a.dir)
	a.exiting = cmp.Or(n.Exiting, a.exiting)
	a.stalled = cmp.Or(n.Stalled, a.stalled)
	a.cutAfter = cmp.Or(n.CutAfter, a.cutAfter)
	a.earlyCrash = cmp.Or(n.EarlyCrash, a.earlyCrash)
	a.loadBegan = a.loadBegan || n.LoadBegan
	a.done = n.Done
	if n.Ready {
		a.printed = nil
	}
	if n.Crashed != nil {
		a.crashed[*n.Crashed] = true
	}
	if n.Remark != nil {
		a.remarks = withRemark(a.remarks, *n.Remark)
	}
	if n.Erred != nil {
		a.erred = append(a.erred, *n.Erred)
	}
}

func (p *workerProcess) kill() {
	_ = p.cmd.Process.Kill() // it may have ended
	_ = p.pipe.Close()       // a process that the worker has started may hold it open
}

// workerExitTimeout is how long a worker has for the rest of its test, such as writing its coverage.
const workerExitTimeout = 5 * time.Second

// stop ends the worker, and returns how it ended.
func (p *workerProcess) stop() error {
	defer time.AfterFunc(workerExitTimeout, p.kill).Stop()
	_ = p.input.Close()                  // it may have ended
	_, _ = io.Copy(io.Discard, p.output) // so that it does not wait to print
	_ = p.pipe.Close()
	return p.cmd.Wait()
}
