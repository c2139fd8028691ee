package checker

import (
	"slices"
	"testing"
)

func TestUnwarnRemovesTheWarningsOfOneCode(t *testing.T) {
	var v Verdict
	v.Warn(CodeTryInitial, "initial")
	v.Warn(CodeTryMerge, "merge")
	v.Unwarn(CodeTryInitial)
	if v.Warns(CodeTryInitial) || !slices.Equal(v.Warnings(), []string{"merge"}) {
		t.Errorf("left %v and %q", v.Notes, v.Warnings())
	}
}
