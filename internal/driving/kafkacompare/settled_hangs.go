package kafkacompare

import "github.com/stalemate-io/stalemate/internal/machine/inflight"

// This file reports the nodes that hang at the end of a run. For a watch, the command does that, since its rounds share the gate.

// HungNode means that a node has left a request unanswered for too long, while it answered others.
const HungNode HazardKind = "hung-node"

// awaitedHang returns a hang that has not lasted long enough to count, or "".
func (s *settledComparison) awaitedHang() string {
	for _, hang := range s.cluster.Gate.Hangs() {
		if hang.For < s.options.MaxDelay {
			return s.describeHang(hang)
		}
	}
	return ""
}

func (s *settledComparison) addHangs() {
	for _, hang := range s.cluster.Gate.Hangs() {
		if hang.For >= s.options.MaxDelay {
			s.result.Hazards = append(s.result.Hazards, Hazard{Kind: HungNode, Text: s.describeHang(hang)})
		} else {
			s.result.Gaps = append(s.result.Gaps, s.describeHang(hang))
		}
	}
}

func (s *settledComparison) describeHang(hang inflight.Hang) string {
	for id, address := range s.cluster.Brokers {
		if address == hang.Node {
			return hang.Describe(s.options.brokerSource(id).Name)
		}
	}
	return hang.Describe(hang.Node)
}
