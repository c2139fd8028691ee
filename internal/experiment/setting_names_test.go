package experiment

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
)

// Experiment has fields of its own, so its flags cannot point into a plan's settings, as the flags
// for virtual time do.
func TestANameSetsTheSameInEveryPlace(t *testing.T) {
	for i, named := range new(plan.Settings).Named() {
		x := New(Named("etcd"))
		value := "7"
		switch named.To.(type) {
		case *time.Duration:
			value = "7s"
		case *bool:
			value = "true"
		case *string:
			value = "log"
		}
		if err := lab.Apply(x.Settings(), []lab.Flag{{Name: named.Name, Value: value}}); err != nil {
			t.Fatal(err)
		}
		if got := new(x.planSettings()).Named()[i].String(); got != value {
			t.Errorf("--%s %s gives %s", named.Name, value, got)
		}
	}
}
