//go:build !(linux && amd64)

package kernel

import "github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"

// No program has the seeded runtime here, so no system call arrives.

type (
	descriptors  struct{}
	processState struct{}
)

func (*descriptors) releaseProcess(*Process) {}
func (*Kernel) expectChild(*Process)         {}

func (*Kernel) SystemCall(*seeded.SystemCall) (result, errno uintptr)     { panic("unreachable") }
func (*Kernel) Poll(seeded.PollOp, uintptr, int, int64) seeded.PollResult { panic("unreachable") }

func (*Kernel) Exec(Program) error                                        { panic("unreachable") }
func (*Kernel) Terminate()                                                { panic("unreachable") }
func (*Kernel) KillPrograms()                                             {}
func (*Kernel) NoteClock(*Process)                                        {}
func (*Kernel) GoroutinesOfProgram(seeded.Process) (stacks, locks string) { return "", "" }
