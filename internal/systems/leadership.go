package systems

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Leadership is the questions that show who leads a cluster, or each of some keys. An answer has one
// element for the cluster, or one for each key. A question that cannot be asked is nil, or returns
// errors.ErrUnsupported.
//
// A term begins when either answer has a new highest epoch, so both must count epochs alike. Without
// epochs it begins when Leaders names another node or, if there is no Leaders, when a follower begins to lead.
type Leadership struct {
	// Leaders names the rightful leaders. It must not go back to one that is deposed, unless the epoch shows that.
	Leaders func(context.Context) ([]Leader, error)
	// Changed, if not nil, receives when Leaders has a new answer. That is then asked at once, so that a short reign is not missed.
	Changed <-chan struct{}
	// LongestReign returns for how long a node that Leaders has just named can have led a key at most.
	// See ClusterAbilities.LongestReign.
	LongestReign func(key histories.Value, node string) time.Duration
	// Roles asks one of Nodes what it takes itself for. The answer must be the node's own. It is called
	// for several nodes at once, but only once at a time for each, and with a deadline.
	Roles func(ctx context.Context, node string) ([]OwnRole, error)
	Nodes []string
}

// Leader is a node that was elected, with the epoch if that is known. Node is empty if there is none.
type Leader struct {
	Node  string
	Epoch histories.Version
}

// OwnRole is what a node says about itself. The zero value means that it did not say.
type OwnRole struct {
	Known, Leads bool
	// Unelected is set if it leads only because it was started as a leader.
	Unelected bool
	// Epoch is that in which it leads, if it tells.
	Epoch histories.Version
}
