package kernel

import (
	"fmt"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

func (c call) wallClock() (now time.Duration) {
	c.asNode(func() { now = time.Duration(time.Now().UnixNano()) })
	return now
}

func (c call) uptime() (now time.Duration) {
	c.asNode(func() { now = seeded.Monotonic() })
	return now - c.process.BootedAt
}

// readClock reads the clock that the first argument names.
func (c call) readClock() (time.Duration, error) {
	switch c.intArg(0) {
	case unix.CLOCK_REALTIME, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_REALTIME_ALARM, unix.CLOCK_TAI:
		return c.wallClock(), nil
	case unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_COARSE, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_BOOTTIME, unix.CLOCK_BOOTTIME_ALARM:
		return c.uptime(), nil
	case unix.CLOCK_PROCESS_CPUTIME_ID, unix.CLOCK_THREAD_CPUTIME_ID: // code takes no time
		return 0, nil
	}
	return 0, c.refuseUnsupported(fmt.Sprint("the clock ", c.intArg(0)), syscall.EINVAL)
}

func (c call) getClock() (int, error) {
	now, err := c.readClock()
	storeResult(c, 1, unix.NsecToTimespec(int64(now)))
	return 0, err
}

func (c call) getResolution() (int, error) {
	_, err := c.readClock()
	storeResult(c, 1, unix.Timespec{Nsec: 1})
	return 0, err
}

func (c call) getTimeOfDay() (int, error) {
	storeResult(c, 0, unix.NsecToTimeval(int64(c.wallClock().Truncate(time.Microsecond))))
	return 0, nil
}

func (c call) getSeconds() (int, error) {
	seconds := int(c.wallClock() / time.Second)
	storeResult(c, 0, seconds)
	return seconds, nil
}

// getTicks answers times.
func (c call) getTicks() (int, error) {
	const tick = 10 * time.Millisecond
	storeResult(c, 0, unix.Tms{})
	return int(c.uptime() / tick), nil
}

func (c call) sleep() (int, error) { return c.sleepFor(0, 0) }

func (c call) sleepOnClock() (int, error) {
	now, err := c.readClock()
	if err != nil {
		return 0, err
	}
	if c.intArg(1)&unix.TIMER_ABSTIME == 0 {
		return c.sleepFor(2, 0)
	}
	return c.sleepFor(2, now)
}

// sleepFor sleeps for the time in an argument, less a part that has passed.
func (c call) sleepFor(argument int, passed time.Duration) (int, error) {
	t := (*unix.Timespec)(c.Pointer(argument))
	if t == nil || t.Sec < 0 || t.Nsec < 0 || t.Nsec >= int64(time.Second) {
		return 0, syscall.EINVAL
	}
	c.asNode(func() { time.Sleep(time.Duration(t.Nano()) - passed) })
	return 0, nil
}
