package histories

import "testing"

func TestAForkNoticesThatItsFaultsHaveChanged(t *testing.T) {
	h := (&History{Faults: []Event{{F: "start-pause", Node: "n1"}}}).Fork()
	h.FaultSpans()[0].Name = "changed by the caller"
	if got := h.FaultSpans()[0].Name; got != "pause" {
		t.Errorf("the fault is %q, want pause", got)
	}
	h.Faults[0].F = "start-kill"
	if got := h.FaultSpans()[0].Name; got != "kill" {
		t.Errorf("the fault is %q, want kill", got)
	}
}
