package own

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

var (
	// slowStartThreshold is the time to a program's first answer from which it is slow, and slowEndThreshold the time that
	// it takes to end after it was killed.
	slowStartThreshold = 10 * time.Second
	slowEndThreshold   = 2 * time.Second
)

// manySlow is the fewest slow programs that point to the machine.
const manySlow = 4

// clientProgramStats knows how quickly the client programs of a run start and end. Its zero value is ready.
type clientProgramStats struct {
	ending sync.WaitGroup
	// missing is set once a client could not be opened, which fails the run.
	missing atomic.Bool

	mu                   sync.Mutex
	opened, answered     int
	slowStarts, slowEnds int
	seats                map[clientPurpose]int
}

// noteStart records how long a new client waited for the answer to its first operation, and whether one came.
func (p *clientProgramStats) noteStart(waited time.Duration, answered bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.opened++
	if answered {
		p.answered++
	}
	if waited >= slowStartThreshold {
		p.slowStarts++
	}
}

// anyHasAnswered reports whether any program has answered, so that silence is no mistake in their code.
func (p *clientProgramStats) anyHasAnswered() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.answered > 0
}

// kill ends a program. One that is slow to go is no error, since it executes nothing any more.
func (p *clientProgramStats) kill(process killable) error {
	ctx, cancel := context.WithTimeout(context.Background(), slowEndThreshold)
	defer cancel()
	if err := process.Kill(ctx); !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.slowEnds++
	p.ending.Go(func() { _ = process.Close() })
	return nil
}

// killable is the part of a local.Process that ends it.
type killable interface {
	Kill(context.Context) error
	Close() error
}

// slowCount returns how many programs were slow to start, or else to end. It is 0 unless these are so many that
// the machine seems overloaded. The lock must be held.
func (p *clientProgramStats) slowCount() int {
	switch {
	case p.answered > 0 && p.slowStarts >= manySlow && 2*p.slowStarts > p.opened: // fewer may wait for one node
		return p.slowStarts
	case p.slowEnds >= manySlow:
		return p.slowEnds
	}
	return 0
}

// clientPurpose says which node and read path a client uses, and whether it is a spare client.
type clientPurpose struct {
	node, path string
	spare      bool
}

// noteSeat records that the run has asked for a client.
func (p *clientProgramStats) noteSeat(s clientPurpose) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.seats == nil {
		p.seats = map[clientPurpose]int{}
	}
	p.seats[s]++
}

// waysToReduceLoad lists the settings that can still lighten the run. The lock must be held.
func (p *clientProgramStats) waysToReduceLoad(finalPath string) (all []string) {
	var spares, readers int
	paths := map[string]bool{}
	for s, count := range p.seats {
		switch {
		case s.spare:
			spares = max(spares, count)
		case s.path != "":
			readers = max(readers, count)
		}
		if s.path != "" && (s.spare || s.path != finalPath || count > 1) {
			paths[s.path] = true
		}
	}
	if spares > 0 {
		all = append(all, fmt.Sprint("--spare-clients ", min(1, spares-1)))
	}
	if readers > 2 { // one of them may do only the final reads
		all = append(all, "fewer --clients")
	}
	if len(paths) > 1 {
		all = append(all, "--read with one path")
	}
	return append(all, "a lower --rate")
}

// Remarks implements systems.DataAbilities.Remarks. It says if the machine seems overloaded, and what helps.
func (r *registers) Remarks() []string {
	p := &r.programs
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.slowCount() == 0 {
		return nil
	}
	remedies := systems.Either(p.waysToReduceLoad(r.reads[0].Name))
	return []string{fmt.Sprintf("the machine seems overloaded, since %d client programs were slow to start or end; use %s", p.slowCount(), remedies)}
}
