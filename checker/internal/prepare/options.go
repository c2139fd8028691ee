package prepare

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Options defines what a history is checked against. The zero Options uses what the
// history itself suggests: the model that its functions name, an absent initial value,
// linearizability.
type Options struct {
	// Model is what the system stores. Leadership is for registers whose keys are
	// partitions or similar and whose values are their leaders: one version with two
	// values is then reported as two leaders.
	Model catalog.Model
	// Initial is the value of each key before the first operation; other keys have
	// Default. An ok read of nil found nothing, and a register that is found so before its
	// first write began empty. But if the default is a value and the history has NilMayBeUnknown,
	// such a read means that the client learned nothing, as in Knossos. Neither applies to
	// transactions, or to a history with deletes.
	// An empty map that is not nil says that this default is known to be right.
	Initial map[histories.Value]histories.Value
	Default histories.Value
	// Promise is the level to check the history against, by default Linearizable;
	// Promises sets one per read path and takes precedence there.
	Promise  verdicts.Level
	Promises map[string]verdicts.Level
	// MaxStaleness, if positive, is a limit on the staleness of every read.
	MaxStaleness time.Duration
	// Paths, if not empty, names read paths whose reads are checked as one history against
	// Promise. The reads of other paths are left out.
	Paths []string
	// Allowed, if not empty, lists kinds of anomalies that are left out. Verdict.Kept then
	// says whether the promise holds apart from them; the rest of the verdict is only good
	// for the other anomalies that it shows. With KindLost, the lost writes of registers count as failed.
	Allowed []verdicts.Kind
	// Names says what episodes call keys and copies. It changes no answer.
	Names divergence.Names

	// Engine selects how linearizability is decided.
	Engine verdicts.Engine
	// Timeout limits the whole check, and MemoryMB its searches; zero means five minutes
	// and 2048 MB. A violation that was found in time stays one.
	Timeout  time.Duration
	MemoryMB int
}

// Selects reports whether the reads of a path are to be checked.
func (o *Options) Selects(path string) bool {
	return len(o.Paths) == 0 || slices.Contains(o.Paths, verdicts.PathName(path))
}
