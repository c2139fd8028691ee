package incident

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
)

func TestFaultsThatReadTheSameAreListedOnce(t *testing.T) {
	lostAt := func(seconds int64) *recorded.Fault {
		var f recorded.Fault
		f.Name = "lose-message"
		f.Targets = []string{"b4", "c3"}
		f.From = seconds * 1e9
		f.To = f.From
		return &f
	}
	got := FaultList([]*recorded.Fault{lostAt(10), lostAt(10), lostAt(12)})
	if want := "lose-message b4 c3 (10.000 s) 2 times, lose-message b4 c3 (12.000 s)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
