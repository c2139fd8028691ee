package checker

import (
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/words"
)

// describeSkew says that a node was caught between the updates of two keys, and why that does not count.
func (j *judgement) describeSkew(skew *order.Skew) string {
	h := j.h
	ahead := &h.Operations[skew.Ahead]
	behind := &h.Operations[skew.Behind]
	unit := "key"
	if j.model.leaders {
		unit = "partition"
	}
	return fmt.Sprintf("at %s, %s had updated %s but not yet %s%s. That is no divergence, since this path is updated one %s after another",
		words.Moment(behind.Return, behind.Completed), order.ObserverOf(h, behind).Name(h),
		short(h.Keys[ahead.Key]), short(h.Keys[behind.Key]), words.Prefixed(" on path ", h.Paths[behind.Path]), unit)
}
