package linear

import (
	"context"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// Appends are checked as compare-and-sets, of which a client knows nothing.
func TestViolationsOfAppendsAreNotNamedAfterCompareAndSets(t *testing.T) {
	for operations, want := range map[string]string{
		`write "a"; append "b"; read "ab"; append "c"; read "ac"`: model.ViolationOrder,
		`append "b"; read "ab"; cas ["ab" "a"]`:                   model.ViolationOrder,
		`write "a"; append "b"; read "ab"; write "c"; read "ab"`:  model.ViolationStale,
	} {
		h, s := written(t, model.KeyValue, "nil", operations)
		r := Check(context.Background(), h, oneKey(h), s, Options{})
		if r.Answer != Violated || r.Failures[0].Kind != want {
			t.Errorf("%s: %v %+v %s %v, want %q", operations, r.Answer, r.Failures, r.Reason, r.Err, want)
		}
	}
}
