package cputime

import "testing"

func parsed(stat string) Ticks {
	ticks, _ := parseProcStat(stat)
	return ticks
}

func TestProcessorsWithoutIdleTimeAreBusy(t *testing.T) {
	before := parsed("cpu  100 0 100 5000 10 0 0 0 0 0\ncpu0 1 2 3\n")
	for stat, want := range map[string]bool{
		"cpu  900 0 290 5010 10 0 0 0 0 0":  true,
		"cpu  500 0 200 5100 410 0 0 0 0 0": false,
		"cpu  100 0 100 5000 10 0 0 0 0 0":  false,
	} {
		if got := parsed(stat).BusySince(before); got != want {
			t.Errorf("%s: got %v", stat, got)
		}
	}
	if unknown := parsed(""); unknown.BusySince(unknown) {
		t.Error("unknown processors are busy")
	}
}
