// Package cputime says how busy the processors of this machine have been.
package cputime

import (
	"fmt"
	"os"
)

// Ticks is for how long the processors have been busy, and running at all, since the machine started.
type Ticks struct{ Busy, All int64 }

// Read asks Linux. With an error, the result is zero.
func Read() (Ticks, error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return Ticks{}, err
	}
	return parseProcStat(string(stat))
}

func parseProcStat(stat string) (Ticks, error) {
	var user, nice, system, idle, waiting, hard, soft, stolen int64
	if _, err := fmt.Sscanf(stat, "cpu %d %d %d %d %d %d %d %d", &user, &nice, &system, &idle, &waiting, &hard, &soft, &stolen); err != nil {
		return Ticks{}, err
	}
	busy := user + nice + system + hard + soft + stolen
	return Ticks{Busy: busy, All: busy + idle + waiting}, nil
}

// BusySince reports whether the processors had next to no time to spare after an earlier reading.
func (t Ticks) BusySince(before Ticks) bool {
	const spare = 0.1
	all := t.All - before.All
	idle := all - (t.Busy - before.Busy)
	return float64(idle) < spare*float64(all)
}
