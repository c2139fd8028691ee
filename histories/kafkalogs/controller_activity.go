package kafkalogs

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/logfact"
)

// A controller of KRaft that is killed logs no end of its term. After the restart it only logs that it had led. So its
// last line before that shows how long it led at least.

// networkMessages are the beginnings of the messages of Raft's network client.
var networkMessages = []string{"node ", "connection to node ", "disconnecting from node ", "cancelled in-flight ", "error connecting to node "}

// noteControllerActivity remembers a line that a controller cannot have written while it was starting again. Raft logs
// other lines before its first transition, and those would make a controller that was down look active.
func (r *reader) noteControllerActivity(s speaker, message, text string, f *Fact) {
	isOfController := s.role == "QuorumController" || (s.role == "Controller" && s.epoch == Unknown)
	isOfNetwork := s.role == "RaftManager" && slices.ContainsFunc(networkMessages, func(start string) bool { return strings.HasPrefix(message, start) })
	if (isOfController || isOfNetwork) && s.id != Unknown {
		r.activity[s.id] = logfact.Activity{Line: logfact.Line{Number: f.Line, Text: text}, Time: f.Time}
	}
}

// addControllerDetail completes a fact that ends the term of a controller.
func (r *reader) addControllerDetail(s speaker, message string, f *Fact) {
	if (f.Kind != Resigned && f.Kind != Following && f.Kind != logfact.FormerLeader) || f.PreviousEpoch < 0 {
		return
	}
	// Raft has named its own node with a key since Kafka 3.9. The fix is older, but 3.7 has the wording of 3.6.
	f.Detail = &logfact.Detail{ResignsWithoutMajority: strings.Contains(message, "ReplicaKey(") || strings.Contains(message, "leaderEndpoints=")}
	last, found := r.activity[s.id]
	if found && last.Time <= f.Time {
		last.Text = shortened(last.Text)
		f.Detail.LastActivity = &last
	}
}

// parseFormerLeader reads a transition to the state Resigned that does not name the state Leader as the one before.
func parseFormerLeader(s speaker, v []string, f *Fact) bool {
	epoch, _ := field(v[0], "epoch")
	f.Kind = logfact.FormerLeader
	f.PreviousEpoch = number(epoch)
	return s.id != Unknown && f.PreviousEpoch != Unknown
}
