package planted

// The bugs of crash recovery that may be read while the hunt is tuned. README.md describes them.
const (
	LogMovedAside      Bug = "recovery-1"
	StaleSegment       Bug = "recovery-2"
	EpochAfterSnapshot Bug = "recovery-3"
	AppliedBeforeData  Bug = "recovery-4"
)

// Recovery lists these bugs.
var Recovery = []Bug{LogMovedAside, StaleSegment, EpochAfterSnapshot, AppliedBeforeData}
