// Package helper only helps tests, and so has no mutants.
package helper

import "testing"

func Expect(t *testing.T, ok bool) {
	if !ok {
		t.Fail()
	}
}
