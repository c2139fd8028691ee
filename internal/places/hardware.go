package places

import (
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/internal/disk"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lacks implements systems.SystemAbilities.Lacks for servers that take the time from the C library.
func Lacks(p systems.Place, h systems.Hardware) error {
	switch {
	case p != systems.Processes && p != systems.Containers:
		return errors.New("it needs nodes that stalemate starts as processes or containers")
	case h == systems.ClockRates:
		return errors.New("only the clocks of push and kraft can change their rate; use clock-ahead or clock-behind")
	case h&systems.Clocks != 0 && p == systems.Containers:
		return errors.New("the clock of a server in a container cannot be changed; use --on local")
	}
	return nil
}

// ErrOwnTime is why the clock of some servers cannot be changed.
var ErrOwnTime = errors.New("the clock of a Go program or a static one cannot be changed, since it does not use libfaketime")

// FindDisks returns why nodes in a place cannot have disk faults on this machine, or nil.
func FindDisks(ctx context.Context, p systems.Place) error {
	if err := disk.Find(ctx); err != nil || p != systems.Containers {
		return err
	}
	return docker.FindSharedKernel(ctx)
}
