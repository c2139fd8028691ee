package toys

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/tcp"
)

func TestATraceOnAClockThatWasNotMeasuredIsRejected(t *testing.T) {
	const began = time.Hour
	for name, test := range map[string]struct {
		first, last time.Duration
		isRejected  bool
	}{
		"an ordinary run":              {-2 * time.Second, 30 * time.Second, false},
		"a run that is killed at once": {-2 * time.Second, -time.Second, false},
		"a clock that is ahead":        {598 * time.Second, 630 * time.Second, true},
		"a clock that is behind":       {-602 * time.Second, -570 * time.Second, true},
	} {
		err := errIfOtherClock([]tcp.Entry{{Time: began + test.first}, {Time: began + test.last}}, began)
		if (err != nil) != test.isRejected {
			t.Errorf("%s: found %v", name, err)
		}
	}
}
