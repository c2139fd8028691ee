package experiment

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/places"
)

func TestTheLogOfADeadNodeIsShownOnce(t *testing.T) {
	dead := &places.DiedError{Node: "e3", Log: "e3.log", Tail: "starting\naddress already in use"}
	err := oneLog{errors.Join(dead, fmt.Errorf("injecting faults: %w", dead), dead)}
	if want := dead.Error() + "\ninjecting faults: node e3 ended by itself"; err.Error() != want || !errors.Is(err, places.ErrPortTaken) {
		t.Errorf("got %v", err)
	}
}
