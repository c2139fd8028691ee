package toys

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestReadingAgainOnlyAddsToWhatClientsSaw(t *testing.T) {
	for _, workload := range []string{Leadership, Data} {
		answersWith := func(rereadAfter time.Duration) []histories.Event {
			trial := Trial{Config: NewKraft().Simulated(), Workload: workload, Warmup: 6 * time.Second, Load: time.Second, RereadAfter: rereadAfter}
			o, err := trial.Simulate(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return slices.DeleteFunc(o.Events, func(e histories.Event) bool { return e.F != "read" })
		}
		once := answersWith(0)
		twice := answersWith(4 * time.Second)
		if len(once) == 0 || len(twice) <= len(once) || !reflect.DeepEqual(once, twice[:len(once)]) {
			t.Errorf("%s: the %d events of reads are not the beginning of the %d with a second attempt", workload, len(once), len(twice))
		}
	}
}
