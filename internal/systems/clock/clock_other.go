//go:build !unix

package clock

import "time"

func machineClock() time.Duration { return time.Duration(time.Now().UnixNano()) }
