package causal

import "github.com/stalemate-io/stalemate/internal/verdicts"

// Levels maps each Level of this package to the level of a verdict, from weakest to strongest.
var Levels = []verdicts.Level{
	None:       verdicts.None,
	ReadAtomic: verdicts.StrongSessionReadAtomic,
	Causal:     verdicts.Causal,
	Convergent: verdicts.CausalConvergent,
	Sequential: verdicts.Sequential,
}
