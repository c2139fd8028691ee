package objects

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// describeSkew returns the text of a warning about skew: a node had applied an update of one key,
// but not yet an earlier update of another key.
//
//	write x 1, and then write y 2
//	read y 2 at n2  skew.Ahead
//	read x 0 at n2  skew.Behind
//
// Normally that is a divergence. On a read path that orders updates only within each key it is
// allowed, and the text says so.
func (j *judgement) describeSkew(skew *order.Skew) string {
	h := j.History
	ahead := &h.Operations[skew.Ahead]
	behind := &h.Operations[skew.Behind]
	unit := "key"
	if j.Model.ValuesAreLeaders {
		unit = "partition"
	}
	keyName := func(read *histories.Operation) string {
		key := h.KeyLabel(h.Keys[read.Key])
		return cmp.Or(j.Options.Names.Keys[key], key)
	}
	return fmt.Sprintf("at %s, %s had updated %s but not yet %s%s. That is no divergence, since this path is ordered only within each %s",
		words.MomentIn(h, behind.Return, behind.Completed), order.ObserverOf(h, behind).Name(h),
		keyName(ahead), keyName(behind), words.Prefixed(" on path ", h.Paths[behind.Path]), unit)
}
