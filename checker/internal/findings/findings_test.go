package findings

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A bug in an explanation is reported, and does not cost the answer.
func TestAFailedExplanationIsReported(t *testing.T) {
	if failed := Safely(func() { panic("bug") }); !strings.Contains(failed, "bug") {
		t.Errorf("got %q", failed)
	}
}

func TestAPathIsBehindTheFirstNewerAnswerOfItsNode(t *testing.T) {
	const x, y = " node=a path=x; ", " node=a path=y"
	got := ComparePathsOfNodes(script.History(t, "default process=0", "read 1 version=1"+x+"read 2 version=2"+x+"read 2 version=2"+x+"read 1 version=1"+y))
	if want := []verdicts.Within{{Node: "a", Behind: "y", Ahead: "x", Reads: 1, OlderReads: 1, LagMS: verdicts.Spread{P50: 19, P99: 19, Max: 19}}}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestAReadWithoutATimeIsLeftOutOfTheLags(t *testing.T) {
	if lag, _ := Summary([]order.StaleRead{{Lag: 0}, {Lag: 5e6}, {Lag: -1}}); lag != (verdicts.Spread{P50: 0, P99: 5, Max: 5}) {
		t.Errorf("lags of 0 ms, 5 ms and one without a time give %+v", lag)
	}
}
