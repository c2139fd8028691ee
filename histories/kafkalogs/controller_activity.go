package kafkalogs

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/logfact"
)

// This file helps to find out when a KRaft controller stopped leading. A controller that is killed
// logs nothing about the end of its term. After its restart, it only logs that it had been the
// leader. Its last log line before the restart is then the best evidence of how long it led.
//
// In this package, a speaker is the component named in brackets before a message, such as
// "[RaftManager id=1]", and a Fact is one piece of information taken from a line.

// networkMessages are the beginnings of the messages that Raft's network client logs.
var networkMessages = []string{"node ", "connection to node ", "disconnecting from node ", "cancelled in-flight ", "error connecting to node "}

// noteControllerActivity remembers the line as the controller's latest sign of life. It accepts
// only lines that a controller cannot write early in a restart. Raft logs other lines before its
// first state transition, and they would make a controller that had been down look active.
func (r *reader) noteControllerActivity(s speaker, message, text string, f *Fact) {
	isOfController := s.role == "QuorumController" || (s.role == "Controller" && s.epoch == Unknown)
	isOfNetwork := s.role == "RaftManager" && slices.ContainsFunc(networkMessages, func(start string) bool { return strings.HasPrefix(message, start) })
	if (isOfController || isOfNetwork) && s.id != Unknown {
		r.activity[s.id] = logfact.Activity{Line: logfact.Line{Number: f.Line, Text: text}, Time: f.Time}
	}
}

// addControllerDetail adds the controller's last sign of life to f, if f says that a controller's
// term has ended. It also notes whether this version of Kafka makes a leader resign when it loses
// its majority.
func (r *reader) addControllerDetail(s speaker, message string, f *Fact) {
	if (f.Kind != Resigned && f.Kind != Following && f.Kind != logfact.FormerLeader) || f.PreviousEpoch < 0 {
		return
	}
	// The words below appear since Kafka 3.9. Leaders resign without a majority in some earlier
	// versions too, but the messages of 3.7 cannot be told from the messages of 3.6.
	f.Detail = &logfact.Detail{ResignsWithoutMajority: strings.Contains(message, "ReplicaKey(") || strings.Contains(message, "leaderEndpoints=")}
	last, found := r.activity[s.id]
	if found && last.Time <= f.Time {
		last.Text = shortened(last.Text)
		f.Detail.LastActivity = &last
	}
}

// parseFormerLeader parses a transition to the Raft state Resigned that does not come from the
// state Leader, as a restarted former leader logs it. v[0] has the fields of the new state. It
// fills in f, and reports whether the line had the node's id and the epoch.
func parseFormerLeader(s speaker, v []string, f *Fact) bool {
	epoch, _ := field(v[0], "epoch")
	f.Kind = logfact.FormerLeader
	f.PreviousEpoch = number(epoch)
	return s.id != Unknown && f.PreviousEpoch != Unknown
}
