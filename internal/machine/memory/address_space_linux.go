package memory

import (
	"fmt"
	"math"
	"os"
	"syscall"
)

// addressSpaceLeft returns how many more bytes "ulimit -v" allows. Go reserves addresses in blocks of 64 MB, and cannot
// use a freed range for a longer list, so only half of them count.
func addressSpaceLeft() uint64 {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_AS, &limit); err != nil {
		return math.MaxInt64
	}
	var pages uint64 // it stays 0 without /proc
	if sizes, err := os.ReadFile("/proc/self/statm"); err == nil {
		_, _ = fmt.Sscan(string(sizes), &pages)
	}
	used := pages * uint64(os.Getpagesize())
	return (limit.Cur - min(used, limit.Cur)) / 2
}
