package run

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestOnlyNodesThatStaySilentAreDown(t *testing.T) {
	failing := func(node string, times int) signOfLife {
		return signOfLife{node, func(context.Context, string) error {
			times--
			if times >= 0 {
				return errors.New("no answer")
			}
			return nil
		}}
	}
	synctest.Test(t, func(t *testing.T) {
		if got := nodesDown(t.Context(), []signOfLife{failing("a", 0), failing("b", signTries-1)}); got != nil {
			t.Errorf("a slow node: %v", got)
		}
		got := nodesDown(t.Context(), []signOfLife{failing("c", 9), failing("a", 0), failing("b", 9), failing("c", 9)})
		if len(got) != 1 || got[0].Code != verdicts.CodeNodesDown || !strings.Contains(got[0].Text, ": b, c;") {
			t.Errorf("two dead nodes: %v", got)
		}
	})
}
