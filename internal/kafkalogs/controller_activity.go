package kafkalogs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file helps to find out when a KRaft controller stopped leading. A controller that is killed
// logs nothing about the end of its term. After its restart, it only logs that it had been the
// leader. Its last log line before the restart is then the best evidence of how long it led.
//
// In this package, a speaker is the component named in brackets before a message, such as
// "[RaftManager id=1]", and a Fact is one piece of information taken from a line.

// networkMessages are the beginnings of the messages that Raft's network client logs.
var networkMessages = []string{"node ", "connection to node ", "disconnecting from node ", "cancelled in-flight ", "error connecting to node "}

// noteControllerActivity remembers a line as the controller's latest sign of life. text is the whole
// line, message is the part after the speaker s, and f has the line's number and time.
//
// Only lines of the controller itself and of Raft's network client count. Raft's other lines also
// appear early in a restart, before the message about the former leadership. They would make a
// controller that had been down look as if it had led until then.
func (r *reader) noteControllerActivity(s speaker, message, text string, f *Fact) {
	// Some versions of KRaft call the speaker "Controller". With an epoch, it is ZooKeeper mode's.
	isOfController := s.role == "QuorumController" || (s.role == "Controller" && s.epoch == Unknown)
	isOfNetwork := s.role == "RaftManager" && slices.ContainsFunc(networkMessages, func(start string) bool { return strings.HasPrefix(message, start) })
	if (isOfController || isOfNetwork) && s.id != Unknown {
		r.activity[s.id] = logfact.Activity{Line: logfact.Line{Number: f.Line, Text: text}, Time: f.Time}
	}
}

// noteVersion reads the version that a server logs when it starts.
func (r *reader) noteVersion(message, source string) {
	version, found := strings.CutPrefix(message, "Kafka version: ")
	if !found {
		return
	}
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d", &major, &minor) // another form counts as an old version
	if r.resignsWithoutMajority == nil {
		r.resignsWithoutMajority = map[string]bool{}
	}
	r.resignsWithoutMajority[source] = (major == 3 && minor >= 7) || major == 4 // Confluent numbers its own from 5 on
}

// addControllerDetail adds the controller's last sign of life to f, if f says that a controller's
// term has ended. It also notes whether this version of Kafka makes a leader resign when it loses
// its majority.
func (r *reader) addControllerDetail(s speaker, message string, f *Fact) {
	isAboutNotLeading := f.Kind == Resigned || f.Kind == Following || f.Kind == logfact.FormerLeader
	hasLed := f.PreviousEpoch >= 0 // the epoch in which the node led until this line
	if !isAboutNotLeading || !hasLed {
		return
	}
	// Leaders resign without a majority in some versions before 3.9 too. But the messages of 3.7
	// cannot be told from the messages of 3.6, so only 3.9 and later are recognized.
	isAtLeast39 := strings.Contains(message, "ReplicaKey(") || strings.Contains(message, "leaderEndpoints=")
	f.Detail = &logfact.Detail{ResignsWithoutMajority: isAtLeast39 || r.resignsWithoutMajority[f.Source]}
	last, found := r.activity[s.id]
	if found && last.Time <= f.Time {
		last.Text = shortened(last.Text)
		f.Detail.LastActivity = &last
	}
}

// parseFormerLeader parses a transition to the Raft state Resigned that does not come from the
// state Leader, as a restarted former leader logs it. v[0], the first text that the message's pattern
// captured, has the fields of the new state. The function fills in f, and reports whether the line
// had the node's id and the epoch.
func parseFormerLeader(s speaker, v []string, f *Fact) bool {
	f.Kind = logfact.FormerLeader
	f.PreviousEpoch = numberField(v[0], "epoch")
	return s.id != Unknown && f.PreviousEpoch != Unknown
}
