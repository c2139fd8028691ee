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

func TestAForkNoticesThatItsTermsHaveChanged(t *testing.T) {
	h := (&History{Faults: []Event{Leads("n1", At(1), UnknownTime)}}).Fork()
	h.Terms()[0].Node = "changed by the caller"
	if got := h.Terms()[0].Node; got != "n1" {
		t.Errorf("the leader is %q, want n1", got)
	}
	h.Faults[0].Key = String("k")
	if got := h.Terms()[0].Key; got != String("k") {
		t.Errorf("the term is about %v, want k", got)
	}
}
