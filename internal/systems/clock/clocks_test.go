package clock

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestClocksFollowAWallClockThatIsCorrected(t *testing.T) {
	epoch := time.UnixMilli(1_700_000_000_000)
	sec := func(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
	for rule, test := range map[string]struct {
		wall  func(s float64) float64 // what the wall clock shows after so many seconds
		worst time.Duration           // by which a time may be off
	}{
		"it gains 5 ms a second":          {func(s float64) float64 { return 1.005 * s }, time.Microsecond},
		"it loses 5 ms a second":          {func(s float64) float64 { return 0.995 * s }, time.Microsecond},
		"it is put forward by an hour":    {func(s float64) float64 { return s + 3600*step(s > 20.5) }, time.Second},
		"it is set back by half a second": {func(s float64) float64 { return s - 0.5*step(s > 20.5) }, time.Second},
	} {
		t.Run(rule, func(t *testing.T) {
			var c Clocks
			for s := range 60 {
				c = append(c, Moment{sec(100 + float64(s)), epoch.Add(sec(test.wall(float64(s))))})
			}
			for s := -1.0; s < 61; s += 0.37 {
				at := c.At(epoch.Add(sec(test.wall(s))))
				// Outside of what was kept it is taken to run as it should.
				worst := test.worst
				if s < 0 || s > 59 {
					worst += 20 * time.Millisecond
				}
				if off := (at - sec(100+s)).Abs(); off > worst {
					t.Errorf("after %.2f s it is off by %v", s, off)
				}
			}
		})
	}
}

func step(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

func TestClocksAreKeptWithACluster(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "nodes")
	began := Moment{5, time.Unix(7, 0)}
	if c, err := Read(dir, began); err != nil || len(c) != 1 || c[0] != began {
		t.Errorf("of a run that kept none: %v, %v", c, err)
	}
	before := Now()
	k, err := Keep(dir)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := k.Close(); err != nil {
			t.Error(err)
		}
	}
	f, err := os.OpenFile(filepath.Join(dir, clocksFile), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString(`{"mono":1,"wa`); err != nil { // as a kill leaves it
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	c, err := Read(dir, began)
	if err != nil || len(c) != 2 || c[0].Mono < before || c[1].Mono < c[0].Mono || c[1].Mono > Now() {
		t.Errorf("got %v, %v", c, err)
	}
	if off := (c.At(time.Now()) - Now()).Abs(); off > 100*time.Millisecond {
		t.Errorf("this moment is off by %v", off)
	}
}
