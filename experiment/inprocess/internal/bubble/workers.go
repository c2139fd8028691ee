package bubble

import (
	"context"
	"os"
	"os/exec"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// This file provides a lab with workers. Workers with the seeded runtime do one run each, so that nothing is left
// of an earlier one, not even in a package variable. The others do many.

// attemptOnWorker has a worker do a request.
func (l *Lab) attemptOnWorker(ctx context.Context, r request, enough func() bool) (*requestOutcome, error) {
	if l.IsSeeded() {
		return l.attemptSeeded(ctx, l.program, r, enough)
	}
	p, isNew, err := l.idleOrNewWorker()
	if err != nil {
		return nil, err
	}
	a := p.serveRequest(ctx, r, enough)
	a.ready = a.ready || !isNew
	if a.done != nil && (a.done.Left != "" || ctx.Err() != nil) { // what is left would slow it, or it may have been killed
		_ = p.stop()
	} else if a.done != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.idle = append(l.idle, p)
	}
	return a, ctx.Err()
}

// ownDir is the temporary directory of a seeded worker, which it inherits as a descriptor. So the paths in
// it are the same in each play, even for workers side by side.
const ownDir = "/proc/self/fd/3"

// seededWorker returns the command of the worker for a request. It still needs its ownDir.
func (l *Lab) seededWorker(program seeded.Program, r request) (*exec.Cmd, error) {
	x, err := newExperiment(l.store, r.Flags)
	if err != nil {
		return nil, err
	}
	day, err := x.parseDate()
	if err != nil {
		return nil, err
	}
	for _, m := range r.Mains {
		m.Keep()
	}
	cmd := program.Command(x.Seed, day)
	cmd.Env = append(cmd.Env, "TMPDIR="+ownDir)
	configureAsWorker(cmd, l.assignment, ownDir)
	return cmd, nil
}

func (l *Lab) attemptSeeded(ctx context.Context, program seeded.Program, r request, enough func() bool) (*requestOutcome, error) {
	cmd, err := l.seededWorker(program, r)
	if err != nil {
		return nil, err
	}
	select {
	case l.processors <- struct{}{}:
		defer func() { <-l.processors }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	name, err := os.MkdirTemp(l.dir, "worker")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(name)
	dir, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	cmd.ExtraFiles = []*os.File{dir}
	p, err := startWorker(cmd)
	if err != nil {
		return nil, err
	}
	a := p.serveRequest(ctx, r, enough)
	if a.done != nil {
		_ = p.stop() // its run has been reported
	}
	return a, ctx.Err()
}

func (l *Lab) idleOrNewWorker() (p *workerProcess, isNew bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if last := len(l.idle) - 1; last >= 0 {
		p = l.idle[last]
		l.idle = l.idle[:last]
		return p, false, nil
	}
	self, err := os.Executable()
	if err != nil {
		return nil, true, err
	}
	cmd := exec.Command(self)
	configureAsWorker(cmd, l.assignment, l.dir)
	p, err = startWorker(cmd)
	return p, true, err
}

// close ends the workers. No run may be in progress.
func (l *Lab) close() {
	for _, p := range l.idle {
		_ = p.stop() // its runs have been reported
	}
}
