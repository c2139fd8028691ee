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

// throttle decides how many trials run side by side.
type throttle struct {
	limit, maxLimit int
	read            func() (machineUsage, error) // nil if the limit is fixed
	last            machineUsage
	// grown is set if the limit rose at the last look. The load of the new trial does not show yet.
	grown bool
}

// newThrottle returns a throttle for a number of trials, or for as many as fit if that is 0. That is
// one if the load of the machine cannot be read.
func newThrottle(trials int) *throttle {
	first, err := readUsage()
	if trials > 0 || err != nil {
		return &throttle{limit: max(trials, 1)}
	}
	t := &throttle{limit: 1, maxLimit: 3 * runtime.GOMAXPROCS(0), read: readUsage, last: first}
	if runtime.GOMAXPROCS(0) < runtime.NumCPU() { // a container's share, whose use is not seen
		t.maxLimit = runtime.GOMAXPROCS(0)
	}
	return t
}

// adjustLimit adjusts the limit to the load since the last look, under which so many trials ran.
func (t *throttle) adjustLimit(running int) {
	now, err := t.read()
	if err != nil || now.all == t.last.all || running == 0 {
		return
	}
	busy := float64(now.busy-t.last.busy) / float64(now.all-t.last.all)
	grown := t.grown
	switch t.last, t.grown = now, false; {
	case busy > crowded || now.memory > 1-scarce:
		t.limit = max(1, min(t.limit, running-1))
	case !grown && busy*float64(running+1)/float64(running) < roomy:
		t.limit = min(t.maxLimit, running+1)
		t.grown = true
	}
}
