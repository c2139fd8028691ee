package timetext

import (
	"testing"
	"time"
)

func TestFormats(t *testing.T) {
	tests := []struct {
		name   string
		format func(time.Duration) string
		wants  map[float64]string // by milliseconds
	}{
		{"Time", Time, map[float64]string{0: "0 ms", 9.5: "9.5 ms", 61: "61 ms", 100: "0.1 s", 7433: "7.4 s"}},
		{"Timestamp", Timestamp, map[float64]string{0: "0.000 s", 7433.2: "7.433 s"}},
		{"ProofTime", ProofTime, map[float64]string{0: "0.000 s", 0.0005: "500 ns", 0.0125: "12.5 µs", 12.5: "0.0125 s", 12: "0.012 s", 1000.4: "1.000 s"}},
		{"Length", Length, map[float64]string{0.25: "0.25 ms", 250.4: "250 ms", 1000: "1.0 s", 3240: "3.2 s"}},
		{"Lag", Lag, map[float64]string{-2500: "-2500 ms", 0: "0 ms", 0.000001: "1 ns", 0.1814: "0.181 ms", 10.4: "10 ms", 2500: "2500 ms"}},
		{"CompactLag", CompactLag, map[float64]string{0: "0 ms", 0.4: "<1 ms", 35.2: "35 ms", 400: "0.4 s", 9950: "10 s"}},
		{"Exact", Exact, map[float64]string{0: "0 ms", 100: "100 ms", 100.004: "100.004 ms", 3.6e6: "3600000 ms"}},
		{"Elapsed", Elapsed, map[float64]string{400: "0s", 65400: "1m5s"}},
		{"Seconds", func(d time.Duration) string { return Seconds(d, 4) }, map[float64]string{1500: "1.5000 s"}},
		{"Milliseconds", func(d time.Duration) string { return Milliseconds(d, 1) }, map[float64]string{0: "0 ms", 20.5: "20.5 ms", 60: "60 ms", 61: "61 ms"}},
	}
	for _, test := range tests {
		for ms, want := range test.wants {
			if got := test.format(FromMS(ms)); got != want {
				t.Errorf("%s of %g ms is %q, want %q", test.name, ms, got, want)
			}
		}
	}
}
