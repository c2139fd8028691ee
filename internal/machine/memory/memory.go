// Package memory keeps a process from running out of memory. Go's runtime would end it with a dump of all stacks, or
// the kernel without a word.
package memory

import (
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// Available returns how many bytes a process may safely keep. A quarter of what the machine, the cgroup and ulimit
// allow is left for garbage, for lists while they grow, and for other programs.
func Available() int64 {
	available := addressSpaceLeft()
	for _, find := range []memlimit.Provider{memlimit.FromSystem, memlimit.FromCgroup} {
		if limit, err := find(); err == nil {
			available = min(available, limit)
		}
	}
	return int64(available / 4 * 3)
}

const (
	pollInterval = 10 * time.Millisecond
	// minLiveBytes is allowed whatever the limit, since even a small check needs some buffers.
	minLiveBytes = 16 << 20
)

// Watch lets the process grow by at most limit bytes. It makes the garbage collector work harder near the limit, and
// calls exceeded once that no longer helps. stop ends both.
func Watch(limit int64, exceeded func()) (stop func()) {
	restore := SetSoftLimit(limit)
	maxLive := liveBytes() + max(limit/8*7, minLiveBytes)
	stopPolling := sleep.Every(pollInterval, func(time.Duration) {
		if liveBytes() > maxLive {
			exceeded()
		}
	})
	return func() {
		stopPolling()
		restore()
	}
}

// SetSoftLimit makes the garbage collector try to keep the process from growing by more than limit bytes. An existing
// lower limit, such as GOMEMLIMIT, is kept.
func SetSoftLimit(limit int64) (restore func()) {
	old := debug.SetMemoryLimit(-1) // a negative argument only reads the limit
	used := readMetric("/memory/classes/total:bytes") - readMetric("/memory/classes/heap/released:bytes")
	if limit < old-used {
		debug.SetMemoryLimit(used + limit/16*15) // the runtime may overshoot a soft limit
	}
	return func() { debug.SetMemoryLimit(old) }
}

// liveBytes returns what the last garbage collection found in use.
func liveBytes() int64 { return readMetric("/gc/heap/live:bytes") }

func readMetric(name string) int64 {
	samples := []metrics.Sample{{Name: name}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64())
}
