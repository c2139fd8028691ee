package planted

// The bugs that were chosen without a look at the hunt, and kept from whoever tuned it. README.md
// describes them. Their values are numbers, because the benchmark prints them.
const (
	MatchAtReply     Bug = "held-out-1"
	OldTermCommit    Bug = "held-out-2"
	BlindTruncation  Bug = "held-out-3"
	UnsyncedSnapshot Bug = "held-out-4"
	EmptyLogVote     Bug = "held-out-5"
)

// HeldOut lists these bugs.
var HeldOut = []Bug{MatchAtReply, OldTermCommit, BlindTruncation, UnsyncedSnapshot, EmptyLogVote}
