package kafka

import (
	"errors"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// role asks a broker who leads according to the state that it uses to serve the
// partition, which comes from LeaderAndIsr or its log. Kafka reads the leader and then
// the epoch without a lock, so an answer only counts if it comes twice in a row.
func role(ask asking, r *roleRequest) (protocol.Message, error) {
	var before *protocol.MetadataResponse
	for range roleTries {
		m, err := ask(r)
		if err != nil {
			return nil, err
		}
		a := m.(*protocol.MetadataResponse)
		if a.Error != protocol.None || before != nil && before.Leader == a.Leader && before.LeaderEpoch == a.LeaderEpoch {
			return a, nil
		}
		before = a
	}
	return nil, errUnsteady
}

// roleTries is the number of differing answers after which role gives up.
const roleTries = 4

var errUnsteady = errors.New("the broker's role changed from answer to answer")

// located asks a broker who leads, and before and after that how far the broker has
// applied the metadata log. If both offsets are the same, the answer is from there;
// otherwise it is from somewhere in between, and has no offset.
func located(ask asking, r *protocol.MetadataRequest) (protocol.Message, error) {
	before, err := ask(&appliedRequest{})
	if err != nil {
		return nil, err
	}
	m, err := ask(r)
	if err != nil {
		return nil, err
	}
	a := m.(*protocol.MetadataResponse)
	if a.Error != protocol.None {
		return a, nil
	}
	after, err := ask(&appliedRequest{})
	if err == nil && *after.(*int64) == *before.(*int64) {
		a.Offset = *before.(*int64)
	}
	return a, nil
}
