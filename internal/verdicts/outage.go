package verdicts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has the outages that a verdict lists, and describes them in words. outage_limit.go compares them with a limit.

// Outage is a period in which clients tried, and no write or no read succeeded on any node.
//
// It is what the clients saw. A write of unknown outcome does not end it, even if a later read or the
// system's own log shows that the write took effect. Nor does a write that a node acknowledged while it
// was cut off, and that is or appears lost.
type Outage struct {
	// Of says what did not succeed.
	Of Service `json:"of"`
	// FromMS and ToMS are milliseconds since the start of the run at which the outage began and ended. Both are always set.
	FromMS *float64 `json:"from_ms"`
	ToMS   *float64 `json:"to_ms"`
	// LengthMS is the time between FromMS and ToMS.
	LengthMS float64 `json:"length_ms"`
	// Faults lists the faults that were in force for some of the time, at most 32 of them.
	Faults []OutageFault `json:"faults,omitempty"`
	// Majority says what the recorded faults did to the majority of the nodes.
	Majority Majority `json:"majority_connected"`
	// OnlyNodesTried is set if all attempts that began during the outage went to nodes that one of its faults hit. It has
	// the nodes to which they went.
	OnlyNodesTried []string `json:"only_nodes_tried,omitempty"`
	// LostWrites counts the writes that a cut-off node acknowledged during the outage, and that are
	// or appear lost.
	LostWrites int `json:"lost_writes,omitempty"`
	// Text describes the outage in words.
	Text string `json:"text"`
}

// OutageFault is a fault that was in force during an outage.
type OutageFault struct {
	Fault
	// Whole is true if the outage lasted from about the start of the fault until it healed.
	Whole bool `json:"whole,omitempty"`
	// OnlyTargetsAsked is true if clients then tried only the nodes that the fault hit.
	OnlyTargetsAsked bool `json:"only_targets_asked,omitempty"`
	// Majority says what the recorded faults did to the majority of the nodes, for the part of the outage in which this
	// fault was in force.
	Majority Majority `json:"majority_connected"`
}

// LongestOutage is the length of the longest outage of either service, even if that is too short to
// be listed.
type LongestOutage struct {
	// MS is the length that the history proves, in milliseconds.
	MS float64 `json:"ms"`
	// MostMS is the longest that an outage may have lasted. It exceeds MS if the history leaves
	// open whether the system served, as between two failed requests that are a minute apart.
	MostMS float64 `json:"most_ms"`
	// IfWritesLost is set if MostMS assumes the loss of writes that a cut-off node acknowledged.
	IfWritesLost bool `json:"if_writes_lost,omitempty"`
}

// Service is what an outage denies to clients.
type Service string

// The services.
const (
	Writes Service = "writes" // No write succeeded.
	Reads  Service = "reads"  // No read succeeded.
	// Leading is the only service of an election. It is unavailable while no instance acts as
	// leader.
	Leading Service = "leader"
)

// Majority says whether the recorded faults left more than half of the nodes alone. If nodes have roles, such as brokers
// and controllers, each role has its own majority. The value is then yes or no only if that is true of every role.
//
// A history cannot show that nodes reached each other, since they may also fail for reasons that nobody recorded.
type Majority string

// The values of Majority.
const (
	MajoritySpared  Majority = "yes"     // Faults were in force, and never hit more than a minority at once. Other nodes may have failed by themselves.
	MajorityNo      Majority = "no"      // At some time, the faults left no majority connected.
	MajorityUnknown Majority = "unknown" // The history shows neither, or records no fault.
)

// Unexplained returns a fault that the system should have survived: no write succeeded while the fault
// lasted, although it hit only a minority, and clients did not stick to that minority. It returns nil if
// the outage has no such fault.
func (o *Outage) Unexplained() *OutageFault {
	for i := range o.Faults {
		f := &o.Faults[i]
		clientsTriedMajority := f.Majority == MajoritySpared && !f.OnlyTargetsAsked
		if o.Of == Writes && f.Whole && clientsTriedMajority {
			return f
		}
	}
	return nil
}

// Summary says what did not succeed and for how long, such as "no write succeeded for 5.1 s".
func (o *Outage) Summary() string {
	if o.Of == Leading {
		return "no instance led for " + OutageLength(o.LengthMS)
	}
	what := "write"
	if o.Of == Reads {
		what = "read"
	}
	text := fmt.Sprintf("no %s succeeded for %s", what, OutageLength(o.LengthMS))
	if o.LostWrites > 0 {
		text += fmt.Sprintf(" (not counting %s that a cut-off node acknowledged and lost)", english.Count(o.LostWrites, "write"))
	}
	return text
}

// OutageLength formats a length in milliseconds for a message, such as "5.1 s".
func OutageLength(ms float64) string { return timetext.Length(timetext.FromMS(ms)) }

// maxFaultsInText is how many faults the text of an outage names.
const maxFaultsInText = 3

// Describe returns the value for Outage.Text.
func (o *Outage) Describe() string {
	from := timetext.Time(timetext.FromMS(*o.FromMS))
	to := timetext.Time(timetext.FromMS(*o.ToMS))
	text := fmt.Sprintf("From %s to %s %s, %s.", from, to, o.Summary(), o.faultsClause())
	if o.Majority == MajorityNo {
		return text + " For some or all of that time, no majority was connected."
	}
	if len(o.OnlyNodesTried) > 0 {
		return text + fmt.Sprintf(" All %s that began in that time went to %s.", o.Of, words.Nodes(o.OnlyNodesTried))
	}
	return text
}

// faultsClause names the faults of the outage, as in "under kill n1 and pause n2".
func (o *Outage) faultsClause() string {
	var faults []string
	for i := range o.Faults {
		if label := o.Faults[i].Label(); !slices.Contains(faults, label) {
			faults = append(faults, label)
		}
	}
	if len(faults) == 0 {
		return "with no fault recorded"
	}
	if len(faults) > maxFaultsInText {
		faults = append(faults[:maxFaultsInText-1], "other faults")
	}
	return "under " + strings.Join(faults, " and ")
}
