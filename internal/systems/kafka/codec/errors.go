package codec

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Code returns the name of an error from its number.
func Code(n int16) protocol.Code {
	switch err := kerr.TypedErrorForCode(n); err {
	case nil:
		return protocol.None
	case kerr.NotLeaderForPartition: // its old name
		return protocol.NotLeaderOrFollower
	default:
		return protocol.Code(err.Message)
	}
}

// Number is the inverse of Code. A code that Kafka does not have is a server's own
// trouble to whoever asked.
func Number(c protocol.Code) int16 {
	if n, ok := numbers[c]; ok {
		return n
	}
	return kerr.UnknownServerError.Code
}

var numbers = func() map[protocol.Code]int16 {
	all := map[protocol.Code]int16{protocol.None: 0}
	for n := int16(1); n < 1000; n++ {
		if code := Code(n); code != Code(kerr.UnknownServerError.Code) {
			all[code] = n
		}
	}
	return all
}()
