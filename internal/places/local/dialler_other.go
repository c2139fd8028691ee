//go:build !linux

package local

import (
	"errors"
	"net"
)

// TellsDiallers reports whether Dialler works on this system.
const TellsDiallers = false

// Dialler is not supported on this system.
func Dialler(net.Conn, map[int]string) (string, error) { return "", errors.ErrUnsupported }
