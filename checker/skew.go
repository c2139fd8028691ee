package checker

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// describeSkew says that a node was caught between the updates of two keys, and why that does not count.
func (j *judgement) describeSkew(skew *order.Skew) string {
	h := j.h
	ahead := &h.Operations[skew.Ahead]
	behind := &h.Operations[skew.Behind]
	unit := "key"
	if j.model.valuesAreLeaders {
		unit = "partition"
	}
	keyName := func(read *histories.Operation) string {
		key := h.KeyLabel(h.Keys[read.Key])
		return cmp.Or(j.options.Names.Keys[key], key)
	}
	return fmt.Sprintf("at %s, %s had updated %s but not yet %s%s. That is no divergence, since this path is ordered only within each %s",
		words.Moment(behind.Return, behind.Completed), order.ObserverOf(h, behind).Name(h),
		keyName(ahead), keyName(behind), words.Prefixed(" on path ", h.Paths[behind.Path]), unit)
}
