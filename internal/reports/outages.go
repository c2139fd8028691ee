package reports

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// How many outages a brief text and a table have, unless all are asked for.
const (
	briefOutages  = 2
	maxOutageRows = 10
)

// outagesLongestFirst returns the outages of a verdict, sorted by descending length.
func outagesLongestFirst(v *verdicts.Verdict) []verdicts.Outage {
	all := slices.Clone(v.Outages)
	slices.SortStableFunc(all, func(a, b verdicts.Outage) int { return cmp.Compare(b.LengthMS, a.LengthMS) })
	return all
}

// An outageGravity says how little an outage is excused.
type outageGravity int

const (
	ordinaryOutage outageGravity = iota
	// longOutage has no known excuse, such as an election.
	longOutage
	// wholeFaultOutage lasted for a whole fault, although that hit only a minority.
	wholeFaultOutage
)

func gravityOfOutage(v *verdicts.Verdict, o *verdicts.Outage) outageGravity {
	switch {
	case o.Of == verdicts.Leading: // its length is the lease that the application has chosen
	case o.Unexplained() != nil:
		return wholeFaultOutage
	case unexcusedMS(o) >= longOutageMS && !isElection(v, o):
		return longOutage
	}
	return ordinaryOutage
}

// gravestFirst returns the outages of a verdict by their gravity, and then by their length.
func gravestFirst(v *verdicts.Verdict) []verdicts.Outage {
	all := outagesLongestFirst(v)
	slices.SortStableFunc(all, func(a, b verdicts.Outage) int { return cmp.Compare(gravityOfOutage(v, &b), gravityOfOutage(v, &a)) })
	return all
}

// outageClause returns the gravest outage as a part of a sentence, or "" if all are ordinary.
func outageClause(v *verdicts.Verdict) string {
	all := gravestFirst(v)
	if len(all) == 0 || gravityOfOutage(v, &all[0]) != longOutage {
		return wholeFaultClause(v)
	}
	o := &all[0]
	return fmt.Sprintf("%s, beginning at %s s%s", o.Summary(), Seconds(o.FromMS), onlyAskedClause(o))
}

// onlyAskedClause says that clients tried only the nodes that a fault hit, if they did.
func onlyAskedClause(o *verdicts.Outage) string {
	if len(o.OnlyNodesTried) == 0 {
		return ""
	}
	return fmt.Sprintf(", while all %s went to %s", o.Of, words.Nodes(o.OnlyNodesTried))
}

// longOutageMS is more than an election usually takes.
const longOutageMS = 10_000

const (
	// slowestTakeoverMS is how long an ordinary takeover may take, unless the cluster's timeout needs more.
	slowestTakeoverMS = 20_000
	// takeoverSlackMS is how far from the takeover the service may resume.
	takeoverSlackMS = 5_000
)

// isElection reports whether an outage is an ordinary failover: a fault hit a leader, another took over in
// the usual time, and the service resumed with that.
func isElection(v *verdicts.Verdict, o *verdicts.Outage) bool {
	if o.FromMS == nil || o.ToMS == nil || o.Unexplained() != nil || o.Majority == verdicts.MajorityNo || o.LostWrites > 0 {
		return false
	}
	limitMS := float64(slowestTakeoverMS)
	if v.Tested != nil {
		limitMS = max(limitMS, 1.5*v.Tested.SessionTimeoutMS)
	}
	endsIt := func(old string, takeoverMS *float64) bool {
		wasHit := slices.ContainsFunc(o.Faults, func(f verdicts.OutageFault) bool { return slices.Contains(f.Targets, old) })
		return wasHit && takeoverMS != nil && *takeoverMS > *o.FromMS && *takeoverMS-*o.FromMS <= limitMS &&
			math.Abs(*o.ToMS-*takeoverMS) <= takeoverSlackMS
	}
	if v.Tested != nil {
		return slices.ContainsFunc(v.Tested.LeaderChanges, func(c verdicts.LeaderChange) bool { return c.FirstWriteMS != nil && endsIt(c.Old, c.AtMS) })
	}
	return slices.ContainsFunc(v.Failovers, func(f verdicts.Failover) bool { return endsIt(f.Old, f.FirstWriteMS) })
}

// unexcusedMS returns for how long an outage went on after the last fault that left no majority.
func unexcusedMS(o *verdicts.Outage) float64 {
	length := o.LengthMS
	for _, f := range o.Faults {
		if f.Majority != verdicts.MajorityNo {
			continue
		}
		if f.ToMS == nil || o.ToMS == nil {
			return 0
		}
		length = min(length, *o.ToMS-*f.ToMS)
	}
	return length
}

// wholeFaultClause returns the longest wholeFaultOutage as a part of a sentence, or "".
func wholeFaultClause(v *verdicts.Verdict) string {
	for _, o := range outagesLongestFirst(v) {
		if f := o.Unexplained(); f != nil {
			return fmt.Sprintf("%s, throughout the fault %s, although it hit only a minority of the nodes", o.Summary(), f.Label())
		}
	}
	return ""
}

// outageLimitReason says why a limit on outages did not hold.
func (j *Judged) outageLimitReason() string {
	v := j.Verdict
	l := j.Ruling.OutageLimit()
	if all := outagesLongestFirst(v); l.Kept == verdicts.Violated && len(all) > 0 && all[0].Unexplained() != nil {
		return wholeFaultClause(v)
	}
	return l.Reason + prefixed("; ", wholeFaultClause(v))
}

// outageSentence returns what a headline says about outages; "" if it says nothing.
func (j *Judged) outageSentence() string {
	switch limit := j.Ruling.OutageLimit(); {
	case limit == nil, limit.Kept == verdicts.Holds:
		return asSentence(outageClause(j.Verdict))
	case limit.Kept == verdicts.Violated:
		return fmt.Sprintf("It breaks the limit of %v on outages: %s.", limit.Limit, j.outageLimitReason())
	default:
		return fmt.Sprintf("It is not shown to keep the limit of %v on outages: %s.", limit.Limit, j.outageLimitReason())
	}
}

// outageCaption returns the sentence above an OutageTable.
func outageCaption(v *verdicts.Verdict) string {
	if v.Election != nil {
		return "outages, in which no instance led"
	}
	return "outages, in which clients tried and nothing succeeded"
}

// OutageTable returns a table of the longest outages of a verdict, in the order of time.
func OutageTable(v *verdicts.Verdict, limit int) *Table {
	t := NewTable("outage of", "from s", "to s", "length s", "majority", "faults")
	all := outagesLongestFirst(v)
	shown := all[:min(len(all), limit)]
	slices.SortStableFunc(shown, func(a, b verdicts.Outage) int {
		return cmp.Compare(*cmp.Or(a.FromMS, new(0.0)), *cmp.Or(b.FromMS, new(0.0)))
	})
	for _, o := range shown {
		t.Row(string(o.Of), Seconds(o.FromMS), Seconds(o.ToMS), Seconds(&o.LengthMS), majorityWord(o.Majority), faultsOf(&o))
	}
	if more := len(all) - len(shown); more > 0 {
		t.Row(fmt.Sprintf("%d shorter", more))
	}
	if v.Election != nil {
		t.fit(0, "majority")
	}
	return t
}

func majorityWord(m verdicts.Majority) string {
	switch m {
	case verdicts.MajoritySpared:
		return "not hit"
	case verdicts.MajorityNo:
		return "none"
	}
	return "unknown"
}

// faultsOf names the first fault of an outage, and counts the others.
func faultsOf(o *verdicts.Outage) string {
	if len(o.Faults) == 0 {
		return "none"
	}
	first := o.Faults[0].Label()
	if len(o.Faults[0].Targets) > 2 {
		first = o.Faults[0].Name
	}
	if len(o.Faults) > 1 {
		return fmt.Sprintf("%s, %d more", first, len(o.Faults)-1)
	}
	return first
}

func (p *printer) writeOutages(v *verdicts.Verdict) {
	if len(v.Outages) == 0 {
		return
	}
	t := OutageTable(v, p.limit(maxOutageRows, math.MaxInt))
	t.fit(p.Width, "to s")
	p.WriteString("\n" + outageCaption(v) + "\n" + t.String())
}

// briefOutages writes how long clients waited for elections, and the gravest other outages.
func (p *printer) briefOutages(v *verdicts.Verdict) {
	all := gravestFirst(v)
	elects := func(o verdicts.Outage) bool { return isElection(v, &o) }
	if i := slices.IndexFunc(all, elects); i >= 0 && v.KeysHaveLeaders { // the clients of one key may have waited longer
		p.writeLabelled("", "a failover stopped all keys for up to "+spanText(all[i].LengthMS))
	} else if i >= 0 {
		p.writeLabelled("", "clients waited up to "+spanText(all[i].LengthMS)+" for a new leader")
	}
	all = slices.DeleteFunc(all, elects)
	label := "outage"
	for i, o := range all {
		if i == briefOutages {
			p.writeLabelled("", fmt.Sprintf("and %d more, which %s lists", len(all)-i, p.fullReport()))
			break
		}
		p.writeLabelled(label, o.Text)
		label = ""
	}
}

// outagesBeyond describes the longest outages that break a limit.
func outagesBeyond(v *verdicts.Verdict, l *verdicts.OutageLimit) (texts []string) {
	for _, o := range outagesLongestFirst(v) {
		if o.LengthMS > float64(l.Limit)/1e6 && len(texts) < maxOutageRows {
			texts = append(texts, o.Text)
		}
	}
	return texts
}
