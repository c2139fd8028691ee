package experiment

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/toys/nodetest"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
