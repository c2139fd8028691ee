package planted

// The bugs of crash recovery that are kept from whoever tunes the hunt. HELD-OUT.md describes them.
const (
	CutRepeated          Bug = "recovery-5"
	LeftoverTemporary    Bug = "recovery-6"
	CommitBeforeEntries  Bug = "recovery-7"
	TermStartBeforeEntry Bug = "recovery-8"
)

// RecoveryHeldOut lists these bugs.
var RecoveryHeldOut = []Bug{CutRepeated, LeftoverTemporary, CommitBeforeEntries, TermStartBeforeEntry}
