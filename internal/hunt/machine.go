package hunt

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/cputime"
)

const (
	// loadSampleInterval is over how long the load of the machine is averaged.
	loadSampleInterval = 2 * time.Second
	// Another trial begins if the processors would then be busy for less than the share roomy. One
	// fewer runs if they are for more than crowded, or if less than the share scarce of memory is left.
	roomy, crowded, scarce = 0.8, 0.92, 0.2
)

// machineUsage is what a machine has used: ticks of its processors since it started, and a share of its memory.
type machineUsage struct {
	busy, all int64
	memory    float64
}

// readUsage asks Linux.
func readUsage() (u machineUsage, err error) {
	ticks, err := cputime.Read()
	if err != nil {
		return u, err
	}
	u.busy = ticks.Busy
	u.all = ticks.All
	memory, err := os.ReadFile("/proc/meminfo")
	sizes := map[string]float64{}
	for line := range strings.Lines(string(memory)) {
		name := ""
		size := 0.0
		_, _ = fmt.Sscan(line, &name, &size) // a line without a size is not needed
		sizes[name] = size
	}
	u.memory = 1 - sizes["MemAvailable:"]/max(1, sizes["MemTotal:"])
	return u, err
}

// throttle decides how many trials run side by side, and how many recoveries beside them. A recovery has no load of
// clients and mostly waits for its servers, so more of them fit.
type throttle struct {
	// limit and maxLimit are for trials. jobs and maxJobs are for trials and recoveries together.
	limit, maxLimit int
	jobs, maxJobs   int
	read            func() (machineUsage, error) // nil if the limits are fixed
	last            machineUsage
	// grown is set if the limit rose at the last look. The load of the new trial does not show yet.
	grown bool
}

// newThrottle returns a throttle for a number of jobs, or for as many as fit if that is 0. That is
// one if the load of the machine cannot be read.
func newThrottle(jobs int) *throttle {
	first, err := readUsage()
	if jobs > 0 || err != nil {
		return &throttle{limit: max(jobs, 1), jobs: max(jobs, 1)}
	}
	cores := runtime.GOMAXPROCS(0)
	t := &throttle{limit: 1, maxLimit: 3 * cores, jobs: 1, maxJobs: 8 * cores, read: readUsage, last: first}
	if cores < runtime.NumCPU() { // a container's share, whose use is not seen
		t.maxLimit = cores
		t.maxJobs = cores
	}
	return t
}

// adjustLimit adjusts the limits to the load since the last look, under which so many trials and recoveries ran.
func (t *throttle) adjustLimit(trials, recoveries int) {
	now, err := t.read()
	running := trials + recoveries
	if err != nil || now.all == t.last.all || running == 0 {
		return
	}
	busy := float64(now.busy-t.last.busy) / float64(now.all-t.last.all)
	hasRoomForOneMore := busy*float64(running+1)/float64(running) < roomy
	grown := t.grown
	t.last = now
	t.grown = false
	switch {
	case busy > crowded || now.memory > 1-scarce:
		t.jobs = max(1, min(t.jobs, running-1))
		if trials >= recoveries {
			t.limit = max(1, min(t.limit, trials-1))
		}
	case !hasRoomForOneMore:
	case recoveries > trials: // they are short, so their load shows at once
		room := int(float64(running) * roomy / max(busy, 0.1))
		t.jobs = min(t.maxJobs, room, running+recoveries)
	case !grown:
		t.limit = min(t.maxLimit, max(t.limit, trials+1), running+1)
		t.jobs = min(t.maxJobs, running+1)
		t.grown = true
	}
}

// capAt keeps the limits at or below a number of jobs from now on.
func (t *throttle) capAt(jobs int) {
	for _, limit := range []*int{&t.limit, &t.maxLimit, &t.jobs, &t.maxJobs} {
		*limit = max(1, min(*limit, jobs))
	}
}
