package vocab

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

func TestANamedEventIsNoUnfamiliarFault(t *testing.T) {
	for name := range NamedEvents {
		if lexicon.IsUnfamiliarEvent(name) {
			t.Errorf("package lexicon lacks the event %s", name)
		}
	}
}
