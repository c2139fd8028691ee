package sample

import (
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/mutants/testdata/sample/helper"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/mutants/testdata/sample/low"
)

func TestAdult(t *testing.T) {
	low.Adult(18) // reached, but not looked at
	helper.Expect(t, low.Adult(40))
}

func TestLarger(t *testing.T) { helper.Expect(t, low.Larger(2, 1) == 2 && low.Larger(1, 1) == 1) }

func TestWait(t *testing.T) { low.Wait(func() bool { return true }) }
