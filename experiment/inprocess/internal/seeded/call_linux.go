package seeded

import "syscall"

// PassOn makes the call for real.
func (c *SystemCall) PassOn() (int, error) {
	args := c.currentArgs()
	result, _, errno := syscall.Syscall6(c.Number, args[0], args[1], args[2], args[3], args[4], args[5])
	if errno != 0 {
		return 0, errno
	}
	return int(result), nil
}
