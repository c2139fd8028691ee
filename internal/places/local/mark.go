package local

import (
	"math/rand/v2"
	"strconv"
)

// mark is a number that all processes of a node inherit, so that they are found after they have
// left its group and lost their parent, as daemons do. It is in their environment, and on Linux
// also in a limit, since daemons may clear their environment. The zero mark is on no process.
type mark uint64

const markVariable = "STALEMATE_MARK"

// newMark returns a mark of 19 digits.
func newMark() mark { return 1<<62 | mark(rand.Uint64N(1<<62)) }

func (m mark) String() string { return strconv.FormatUint(uint64(m), 10) }
