package objects

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lateWrite reports reads that are explained only by a write of unknown outcome that took
// effect late: after other writes that began later had been acknowledged.
func (j *judgement) lateWrite() string {
	if !j.Spec.Model.Register || j.answers[verdicts.Linearizable] != verdicts.Holds {
		return ""
	}
	unknown := make(map[recorded.KeyedDatum]int32)
	var some filter // avoids the map lookup for most values
	for i, op := range j.view.Operations {
		if op.Outcome == histories.Unknown && order.Writes(op) {
			unknown[recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)}] = i
			some.add(model.Written(op))
		}
	}
	if len(unknown) == 0 {
		return ""
	}
	type pair struct{ write, read int32 }
	var late []pair
	acknowledged := map[int32][]int32{} // the writes of each key
	for i, op := range j.view.Operations {
		if op.Outcome == histories.Happened && order.Writes(op) {
			acknowledged[op.Key] = append(acknowledged[op.Key], i)
		}
	}
	again := make(map[int32]bool) // writes whose value another one wrote too
	for i, op := range j.view.Operations {
		value := order.WroteOrSaw(op)
		if !some.has(value) || op.Outcome == histories.Failed {
			continue
		}
		w, ok := unknown[recorded.KeyedDatum{Key: op.Key, Value: value}]
		switch {
		case !ok:
		case order.Writes(op):
			again[w] = again[w] || w != i
		case op.Outcome == histories.Happened && j.overtaken(w, op.Invoked, acknowledged[op.Key]):
			late = append(late, pair{w, i})
		}
	}
	late = slices.DeleteFunc(late, func(p pair) bool { return again[p.write] })
	if len(late) == 0 {
		return ""
	}
	x := explain.Explainer{History: j.History}
	return fmt.Sprintf("%s returned the value of a write of unknown outcome, which must have taken effect late, after other writes: %s; %s",
		english.Count(len(late), "read"), x.Text(late[0].read), x.Text(late[0].write))
}

// filter rules out most values that were not added.
type filter [1 << 10]uint64

func (f *filter) add(d histories.Datum) {
	f[model.Mix(uint64(d))>>54] |= 1 << (model.Mix(uint64(d)) & 63)
}

func (f *filter) has(d histories.Datum) bool {
	return f[model.Mix(uint64(d))>>54]>>(model.Mix(uint64(d))&63)&1 == 1
}

// lateAfter is how many sequential writes must have been acknowledged since a write of
// unknown outcome began before it counts as late.
const lateAfter = 3

// overtaken reports whether lateAfter writes to the same key began after a write and were
// acknowledged, one after another, before a position. acknowledged has that key's acknowledged writes.
func (j *judgement) overtaken(write, position int32, acknowledged []int32) bool {
	at, _ := slices.BinarySearch(acknowledged, write)
	count, since := 0, int32(-1)
	for _, i := range acknowledged[at:] {
		op := &j.History.Operations[i]
		if op.Invoked > position || count == lateAfter {
			break
		}
		if op.Completed < position && op.Invoked > since {
			count, since = count+1, op.Completed
		}
	}
	return count == lateAfter
}
