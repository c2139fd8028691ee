package planted

// Further bugs that were known while the hunt was tuned. README.md describes them.
const (
	UnmatchedCommit   Bug = "unmatched-commit"
	FalseRefusal      Bug = "false-refusal"
	StaleVote         Bug = "stale-vote"
	SnapshotNotLoaded Bug = "snapshot-not-loaded"
	CutBeforeSnapshot Bug = "cut-before-snapshot"
	IgnoredWriteError Bug = "ignored-write-error"
)

// Known lists these bugs.
var Known = []Bug{UnmatchedCommit, FalseRefusal, StaleVote, SnapshotNotLoaded, CutBeforeSnapshot, IgnoredWriteError}
