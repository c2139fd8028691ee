package systems

import "context"

// Tidy is a running system from which the data of any run can be removed, also that of a run that
// was killed. The name of a run is the one that its keys or logs were given.
type Tidy interface {
	// DataOf names the data of a run for people, such as "the bucket stalemate-1".
	DataOf(run string) string
	// RemoveData removes that, and reports whether there was any.
	RemoveData(ctx context.Context, run string) (found bool, err error)
}

// Remarking is keys, logs or brokers with something that users have to know about a run, and that
// its history does not show.
type Remarking interface {
	// Remarks returns a sentence for each such fact so far.
	Remarks() []string
}

// Growing is Registers that need more space with every write, even if they keep no record.
type Growing interface {
	// Growth says in a sentence what grows at this rate, and what limits it.
	Growth(writesPerSecond float64) string
}
