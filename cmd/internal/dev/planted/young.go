package planted

// The bugs that need a young cluster. README.md describes them.
const (
	EmptyIdentity   Bug = "empty-identity"
	RecoveryInPlace Bug = "recovery-in-place"
)

// Young lists these bugs.
var Young = []Bug{EmptyIdentity, RecoveryInPlace}
