package own

import "time"

// electionDetector tells elections from the writes that nodes accept and refuse.
//
// A node that begins to accept writes has been elected, unless it led before. An old leader may wake
// up, restart or be reconnected, and accept writes until it hears of its successor. So it counts again only if
//
//   - it has refused a write since, and the successor has ceased to serve or may be under a fault, or
//   - there is no fault, and the successor has not served for claimGrace.
type electionDetector struct {
	leader  string
	elected time.Time // when the first write was sent that it accepted
	lapsed  time.Time // since when it does not serve; zero if it does
	// refused has the former leaders, and whether each has refused a write since.
	refused map[string]bool
}

// probeAttempt is an operation that only a leader serves.
type probeAttempt struct {
	node  string
	asked time.Time
	// Neither is set if the node gave no answer of its own.
	served, refused bool
	duringFault     bool
}

func (s *electionDetector) recordAttempt(a probeAttempt) {
	_, former := s.refused[a.node]
	switch {
	case a.asked.Before(s.elected):
	case a.node == s.leader && a.served:
		s.lapsed = time.Time{}
	case a.node == s.leader && s.lapsed.IsZero():
		s.lapsed = a.asked
	case former && a.refused:
		s.refused[a.node] = true
	case a.served && (!former || s.isReelected(a)):
		delete(s.refused, a.node)
		s.refused[s.leader] = false
		s.leader = a.node
		s.elected = a.asked
		s.lapsed = time.Time{}
	}
}

func (s *electionDetector) isReelected(a probeAttempt) bool {
	vacant := !s.lapsed.IsZero()
	if s.refused[a.node] {
		return vacant || a.duringFault
	}
	return vacant && !a.duringFault && a.asked.Sub(s.lapsed) >= claimGrace
}
