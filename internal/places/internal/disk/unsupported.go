//go:build !linux || !(amd64 || arm64)

package disk

import (
	"context"
	"errors"
	"runtime"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

var errPlatform = errors.New("disk faults need Linux on amd64 or arm64, and this is " + runtime.GOOS + " on " + runtime.GOARCH +
	"; they work everywhere in the simulator: stalemate run kraft --faults power-loss-all")

// Disk is not supported on this system: no program starts on it.
type Disk struct{}

func Find(context.Context) error { return errPlatform }
func New(Config) *Disk           { return new(Disk) }

func (*Disk) Start(func() error, func() error) error                 { return errPlatform }
func (*Disk) Break(systems.DiskFault) (func() int, func())           { return func() int { return 0 }, func() {} }
func (*Disk) AwaitSync(context.Context, string, int) (func(), error) { return nil, errPlatform }
func (*Disk) Erred() bool                                            { return false }
func (*Disk) SeesDials() bool                                        { return false }
func (*Disk) Flush()                                                 {}
func (*Disk) AwaitTear(context.Context) (func(), error)              { return nil, errPlatform }
func (*Disk) Close()                                                 {}
func (*Disk) Used() bool                                             { return false }

func (*Disk) LosePower(context.Context, systems.PowerCut) (histories.DiskLoss, error) {
	return histories.DiskLoss{}, errPlatform
}

func (*Disk) AwaitFileOp(context.Context, func(op, previous systems.FileOp) bool) (func(), error) {
	return nil, errPlatform
}

func (*Disk) ObserveFileOps(systems.FileOpObserver) func() { return func() {} }

func (*Disk) Copy(context.Context, string, func(string) bool) (systems.DiskCopy, error) {
	return systems.DiskCopy{}, errPlatform
}
