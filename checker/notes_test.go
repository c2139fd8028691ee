package checker

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestUnwarnRemovesTheWarningsOfOneCode(t *testing.T) {
	var v Verdict
	v.Warn(verdicts.CodeTryInitial, "initial")
	v.Warn(verdicts.CodeTryMerge, "merge")
	v.Unwarn(verdicts.CodeTryInitial)
	if v.Warns(verdicts.CodeTryInitial) || !slices.Equal(v.Warnings(), []string{"merge"}) {
		t.Errorf("left %v and %q", v.Notes, v.Warnings())
	}
}
