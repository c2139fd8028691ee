package servers

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
)

func TestAHuntDoesNotVaryAGivenDefault(t *testing.T) {
	x := experiment.New(experiment.Named("etcd"))
	if err := lab.Apply(x.Settings(), []lab.Flag{{Name: "keys", Value: "5"}}); err != nil {
		t.Fatal(err)
	}
	if isOpen(x, "keys") || !isOpen(x, "rate") {
		t.Errorf("the given keys are open: %v; the rate is: %v", isOpen(x, "keys"), isOpen(x, "rate"))
	}
}
