package workloads

import (
	"context"
	"errors"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestConnectReportsEachErrorOnce(t *testing.T) {
	refuse := func(context.Context, string, string) (systems.Client, error) {
		return nil, systems.Lasting(errors.New("refused"))
	}
	err := Connect(t.Context(), refuse, []Agent{{Node: "a"}, {Node: "b"}, {Node: "a"}})
	if want := "client of a: refused\nclient of b: refused"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
