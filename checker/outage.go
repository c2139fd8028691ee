package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// Outage is a period in which clients tried, and no write or no read succeeded on any node.
//
// It is what the clients saw. A write of unknown outcome does not end it, even if a later read or the
// system's own log shows that the write took effect. Nor does a write that a node acknowledged while it
// was cut off, and that is or appears lost.
type Outage struct {
	// Of says what did not succeed.
	Of Service `json:"of"`
	// FromMS and ToMS are milliseconds since the start of the run. The checks always set both.
	FromMS *float64 `json:"from_ms"`
	ToMS   *float64 `json:"to_ms"`
	// LengthMS is the time between the two.
	LengthMS float64 `json:"length_ms"`
	// Faults are those that were in force for some of the time, at most maxOutageFaults of them.
	Faults []OutageFault `json:"faults,omitempty"`
	// Majority is yes if one was connected all the time, and no if at some time none was.
	Majority Majority `json:"majority_connected"`
	// LostWrites counts the writes of that last kind.
	LostWrites int `json:"lost_writes,omitempty"`
	// Text describes the outage in two sentences.
	Text string `json:"text"`
}

// Service is what an outage denies to clients.
type Service string

// The services.
const (
	Writes Service = "writes"
	Reads  Service = "reads"
)

// OutageFault is a fault that was in force during an outage.
type OutageFault struct {
	Fault
	// Whole is true if the outage lasted from about the start of the fault until it healed.
	Whole bool `json:"whole,omitempty"`
	// OnlyTargetsAsked is true if clients then tried only the nodes that the fault hit.
	OnlyTargetsAsked bool `json:"only_targets_asked,omitempty"`
	// Majority is like that of the outage, for the part in which this fault was in force.
	Majority Majority `json:"majority_connected"`
}

// LongestOutage is the length of the longest outage of either service, even if that is too short to
// be listed.
type LongestOutage struct {
	// MS is what the history shows.
	MS float64 `json:"ms"`
	// MostMS is more if the history leaves open whether the system served, as between two failures
	// that are a minute apart.
	MostMS float64 `json:"most_ms"`
	// IfWritesLost is set if MostMS assumes the loss of writes that a cut-off node acknowledged.
	IfWritesLost bool `json:"if_writes_lost,omitempty"`
}

const (
	// shortestOutage is the length from which an outage is listed.
	shortestOutage = int64(time.Second)
	// maxOutageFaults keeps a history whose faults never end from taking quadratic time.
	maxOutageFaults = 32
	// namedFaults is how many faults the text of an outage names.
	namedFaults = 3
)

// measureOutages sets the outages of a verdict on a history, if all its operations have times. It adds a
// doubt if the cluster was starved.
func (v *Verdict) measureOutages(h *histories.History, m Model, cutOff cutOffWrites) {
	attempts, timed := newAttempts(unacknowledged(h, cutOff.lost), m)
	if !timed {
		return
	}
	v.Outages = []Outage{}
	v.LongestOutage = &LongestOutage{}
	var cluster *membership
	meters := attempts.measure()
	starved := attempts.starvation(meters[0], meters[1])
	for _, meter := range meters {
		v.LongestOutage.MS = max(v.LongestOutage.MS, ms(meter.shown.longest))
		v.LongestOutage.MostMS = max(v.LongestOutage.MostMS, v.LongestOutage.MS, ms(meter.possible.longest))
		if len(meter.shown.found) == 0 {
			continue
		}
		if cluster == nil {
			cluster = newMembership(h, m)
		}
		v.Outages = append(v.Outages, explainSilences(meter, attempts, cluster, cutOff)...)
	}
	slices.SortStableFunc(v.Outages, func(a, b Outage) int { return cmp.Compare(*a.FromMS, *b.FromMS) })
	if len(cutOff.maybeLost) > len(cutOff.lost) {
		attempts, _ = newAttempts(unacknowledged(h, cutOff.maybeLost), m)
		if most := ms(attempts.measure()[0].possible.longest); most > v.LongestOutage.MostMS {
			v.LongestOutage.MostMS = most
			v.LongestOutage.IfWritesLost = true
		}
	}
	if starved != "" {
		v.Doubt(CodeStarved, starved)
	}
}

// explainSilences turns the silences of a service, which are in order, into outages.
func explainSilences(m *meter, attempts *attempts, cluster *membership, cutOff cutOffWrites) (outages []Outage) {
	var live []*impact
	service := m.service
	later := cluster.impacts
	for _, s := range m.shown.found {
		for len(later) > 0 && later[0].From < s.to {
			live = append(live, &later[0])
			later = later[1:]
		}
		live = slices.DeleteFunc(live, func(f *impact) bool { return f.To <= s.from })
		o := Outage{Of: service, FromMS: new(ms(s.from)), ToMS: new(ms(s.to)), LengthMS: ms(s.to - s.from)}
		o.Majority = cluster.majority(live, s.from, s.to)
		if service == Writes {
			o.LostWrites = cutOff.countBetween(attempts, s)
		}
		for _, f := range live[:min(len(live), maxOutageFaults)] {
			o.Faults = append(o.Faults, OutageFault{
				Fault:    Fault{Name: f.Name, Targets: f.Targets, FromMS: knownMS(f.From), ToMS: knownMS(f.To)},
				Whole:    attempts.failedThroughout(service, s, f),
				Majority: cluster.majority(live, max(s.from, f.From), min(s.to, f.To)),

				OnlyTargetsAsked: attempts.triedOnly(f.Targets, service, max(s.from, f.inForce), min(s.to, f.healing)),
			})
		}
		o.Text = o.describe()
		outages = append(outages, o)
	}
	return outages
}

// Unexplained returns a fault for the whole of which no write succeeded, although a majority was
// connected and was asked. It returns nil if the outage has none.
func (o *Outage) Unexplained() *OutageFault {
	for i := range o.Faults {
		if f := &o.Faults[i]; o.Of == Writes && f.Whole && f.Majority == MajorityYes && !f.OnlyTargetsAsked {
			return f
		}
	}
	return nil
}

// Summary says what did not succeed for how long: no write succeeded for 5.1 s.
func (o *Outage) Summary() string {
	what := "write"
	if o.Of == Reads {
		what = "read"
	}
	text := fmt.Sprintf("no %s succeeded for %s", what, outageLength(o.LengthMS))
	if o.LostWrites > 0 {
		text += fmt.Sprintf(" (not counting %d that a cut-off node acknowledged and lost)", o.LostWrites)
	}
	return text
}

// outageLength formats milliseconds.
func outageLength(ms float64) string {
	if ms < 1000 {
		return fmt.Sprintf("%.4g ms", ms)
	}
	return fmt.Sprintf("%.1f s", ms/1000)
}

func (o *Outage) describe() string {
	var faults []string
	for i := range o.Faults {
		if label := o.Faults[i].Label(); !slices.Contains(faults, label) {
			faults = append(faults, label)
		}
	}
	if len(faults) > namedFaults {
		faults = append(faults[:namedFaults-1], "other faults")
	}
	under := "with no fault recorded"
	if len(faults) > 0 {
		under = "under " + strings.Join(faults, " and ")
	}
	majority := "Whether a majority was connected is unknown."
	switch o.Majority {
	case MajorityYes:
		majority = "A majority was connected."
		if i := slices.IndexFunc(o.Faults, func(f OutageFault) bool { return f.OnlyTargetsAsked }); i >= 0 {
			majority = fmt.Sprintf("A majority was connected, but nobody asked it: under that fault, all %s went to %s.", o.Of, nodeList(o.Faults[i].Targets))
		}
	case MajorityNo:
		majority = "For some or all of that time, no majority was connected."
	}
	return fmt.Sprintf("From %.1f s to %.1f s %s, %s. %s", *o.FromMS/1000, *o.ToMS/1000, o.Summary(), under, majority)
}

// doubtMajorities takes back that a majority was connected, if a doubt shows that more was broken
// than the faults of the history say.
func (v *Verdict) doubtMajorities(code Code) {
	if code != CodeRunFailed && code != CodeNotRestarted {
		return
	}
	v.Outages = slices.Clone(v.Outages)
	for i := range v.Outages {
		o := &v.Outages[i]
		o.Majority = o.Majority.and(MajorityUnknown)
		o.Faults = slices.Clone(o.Faults)
		for k := range o.Faults {
			o.Faults[k].Majority = o.Faults[k].Majority.and(MajorityUnknown)
		}
		o.Text = o.describe()
	}
}

// OutageLimit says whether the outages of a history stayed within a limit.
type OutageLimit struct {
	Limit time.Duration `json:"limit_ns"`
	Kept  Answer        `json:"holds"`
	// Reason explains the answer.
	Reason string `json:"reason"`
}
