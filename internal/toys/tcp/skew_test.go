package tcp

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestASkewedClockFollowsItsFileAndNeverGoesBack(t *testing.T) {
	s := skewedClock{file: filepath.Join(t.TempDir(), "clock"), rate: 1}
	for i, step := range []struct {
		file  string
		shows float64
	}{
		{"0 1", 1}, {"0 0.5", 2}, {"0 0.5", 2.5}, {"10000000000 2", 13}, {"10000000000 1", 15},
		{"0 1", 16}, {"", 17}, {"10000000000 -1", 18}, {"10000000000 NaN", 19}, {"x", 20},
	} {
		if err := os.WriteFile(s.file, []byte(step.file), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := s.readingAt(time.Duration(i+1) * time.Second).Seconds(); got != step.shows {
			t.Errorf("at %d s with %q it shows %v, want %v", i+1, step.file, got, step.shows)
		}
	}
}
