package isrstore

import (
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

// server is what brokers and the controller share.
type server struct{ *host.Host }

// bug reports whether a bug of planted.ISR is on. Call it only where the faulty line changes what the server does.
func (s server) bug(name planted.Bug) bool {
	if s.Bug != name {
		return false
	}
	s.Bit("%s", name)
	return true
}
