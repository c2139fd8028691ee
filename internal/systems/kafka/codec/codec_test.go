package codec

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// FuzzValues hands any bytes to the reader of record batches. What it reads comes back
// the same when it is written.
func FuzzValues(f *testing.F) {
	f.Add(AppendValues(AppendValues(nil, 7, 3, []int64{1, -5, 1 << 40}), 10, 4, []int64{0}))
	f.Add(AppendValues(nil, 0, -1, make([]int64, 300)))
	f.Fuzz(func(t *testing.T, p []byte) {
		values, err := Values(p)
		if err != nil {
			return
		}
		again, err := Values(AppendValues(nil, 1, 2, values))
		if err != nil || !slices.Equal(values, again) {
			t.Errorf("%v came in, %v goes out: %v", values, again, err)
		}
	})
}

func TestValuesComeBack(t *testing.T) {
	want := []int64{1, -5, 1 << 40, 0}
	batches := AppendValues(AppendValues(nil, 7, 3, want[:3]), 10, 4, want[3:])
	if got, err := Values(batches); err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v", got, err)
	}
	for at := range batches {
		broken := slices.Clone(batches)
		broken[at] ^= 0x10
		// The first offset and the epoch are not covered by the checksum.
		inFirst, inSecond := at, at-len(AppendValues(nil, 7, 3, want[:3]))
		free := func(i int) bool { return i >= 0 && (i < 8 || i >= 12 && i < 16) }
		if _, err := Values(broken); (err == nil) != (free(inFirst) || free(inSecond)) {
			t.Errorf("byte %d is broken: %v", at, err)
		}
		if _, err := Values(batches[:at]); err == nil && at != 0 && inSecond != 0 {
			t.Errorf("cut off at byte %d, and nobody minds", at)
		}
	}
}

func TestErrorsHaveKafkasNumbers(t *testing.T) {
	for code, n := range map[protocol.Code]int16{
		protocol.None: 0, protocol.OffsetOutOfRange: 1, protocol.UnknownTopicOrPartition: 3, protocol.LeaderNotAvailable: 5,
		protocol.NotLeaderOrFollower: 6, protocol.RequestTimedOut: 7, protocol.StaleControllerEpoch: 11, protocol.NotEnoughReplicas: 19,
		protocol.UnsupportedVersion: 35, protocol.NotController: 41, protocol.FencedLeaderEpoch: 74, protocol.UnknownLeaderEpoch: 75,
		protocol.StaleBrokerEpoch: 77, protocol.OffsetNotAvailable: 78, protocol.EligibleLeadersNotAvail: 83, protocol.ElectionNotNeeded: 84,
		protocol.InvalidUpdateVersion: 95, "NO_SUCH_ERROR": -1,
	} {
		if got := Number(code); got != n {
			t.Errorf("%q has number %d, expected %d", code, got, n)
		}
		if back := Code(n); n >= 0 && back != code {
			t.Errorf("%d is %q, expected %q", n, back, code)
		}
	}
}
