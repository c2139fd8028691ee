package forensics

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// maxOrdinaryRefusal is how long a leader may refuse a follower's fetches during an ordinary change of leader.
const maxOrdinaryRefusal = 10 * time.Second

// fetchRefusals are the lines in which one leader refuses the fetches of one replica for one reason.
type fetchRefusals struct {
	lines []*kafkalogs.Fact
	// end is the follower's next line that shows a new role, or nil.
	end *kafkalogs.Fact
}

// refusedFetches returns the refusals in a timeline.
func (t *brokerTimeline) refusedFetches() (all []*fetchRefusals) {
	open := map[string]*fetchRefusals{}
	for _, f := range t.facts {
		r := open[f.Partition]
		switch f.Kind {
		case kafkalogs.LeaderBehind, kafkalogs.FollowerBehind:
			if r != nil && (r.lines[0].Kind != f.Kind || r.lines[0].State.Leader != f.State.Leader || r.lines[0].State.LeaderEpoch != f.State.LeaderEpoch) {
				r.end = r.lines[len(r.lines)-1] // the line that ended them is missing
				r = nil
			}
			if r == nil {
				r = new(fetchRefusals)
				open[f.Partition] = r
				all = append(all, r)
			}
			r.lines = append(r.lines, f)
		case kafkalogs.Role, kafkalogs.Fetching, kafkalogs.Truncated, kafkalogs.FetcherRemoved:
			if r != nil {
				r.end = f
				if startsReplica(f) || f.Kind == kafkalogs.Truncated { // the line that ended them is missing
					r.end = r.lines[len(r.lines)-1]
				}
				delete(open, f.Partition)
			}
		case kafkalogs.Joined, logfact.Started, logfact.Stopped:
			ended := open
			if f.Partition != "" {
				ended = map[string]*fetchRefusals{f.Partition: r}
			}
			for partition, r := range ended {
				if r == nil {
					continue
				}
				r.end = f
				if f.Kind != logfact.Stopped {
					r.end = r.lines[len(r.lines)-1] // the broker may have been down for long
				}
				delete(open, partition)
			}
		}
	}
	return all
}

// longestRetryRun returns the longest run of lines that come at a steady pace. A fetcher retries at a fixed
// interval, so a much longer pause shows that it succeeded in between. Two lines show no pace.
func longestRetryRun(lines []*kafkalogs.Fact) (run []*kafkalogs.Fact, lasted time.Duration) {
	pauses := make([]time.Duration, len(lines))
	var pace time.Duration
	for i := 1; i < len(lines); i++ {
		pauses[i], _ = timeBetween(lines[i-1], lines[i])
		if pauses[i] > 0 && (pace == 0 || pauses[i] < pace) {
			pace = pauses[i]
		}
	}
	from := 0
	for i := range lines {
		if pauses[i] > max(20*pace, maxOrdinaryRefusal) {
			from = i
		}
		if d, timed := timeBetween(lines[from], lines[i]); timed && i-from >= 2 && d > lasted {
			run = lines[from : i+1]
			lasted = d
		}
	}
	return run, lasted
}

// laggingBrokers reports the leaders and followers that lacked the current leader epoch for more than a moment.
// The longest come first.
func (a *analysis) laggingBrokers() {
	type lag struct {
		Finding
		lasted time.Duration
	}
	var found []lag
	var sparse []string
	for _, t := range a.sortedTimelines() {
		for _, r := range t.refusedFetches() {
			if f, lasted := a.describeRefusals(t, r); lasted >= maxOrdinaryRefusal {
				if a.lastsUntilEnd(t, r) {
					f.Concern = concernOfLag(lasted)
				}
				found = append(found, lag{f, lasted})
			} else if lasted, _ := timeBetween(r.lines[0], r.lines[len(r.lines)-1]); lasted >= maxOrdinaryRefusal {
				first := r.lines[0]
				sparse = append(sparse, fmt.Sprintf("%s refused fetches of %s by %s at moments %v apart (%s:%d)",
					nodeName(first.State.Leader), first.Partition, nodeName(t.broker), roundedDuration(lasted), first.File, first.Line))
			}
		}
	}
	if sparse != nil {
		a.unmatched = some(sparse) + "; one of them was behind if that went on in between, which the lines with LEADER_EPOCH show"
		a.notChecked("whether refusals went on between the lines that were given: %s", some(sparse))
	}
	slices.SortStableFunc(found, func(x, y lag) int { return int((y.lasted - x.lasted).Milliseconds()) })
	for _, f := range found {
		a.findings = append(a.findings, f.Finding)
		a.compared(Behind)
		a.unmatched = "a broker lacked the current leader epoch, and these lines do not show who led meanwhile"
	}
}

// lastsUntilEnd reports whether nothing shows that the refusals in a follower's timeline have ended.
func (a *analysis) lastsUntilEnd(follower *brokerTimeline, r *fetchRefusals) bool {
	if r.end != nil {
		return false
	}
	last := r.lines[len(r.lines)-1]
	// A fetcher that retries logs each refusal, but not its success. A fenced follower logs one line, and waits.
	retries := last.State.LeaderEpoch == kafkalogs.Unknown
	if retries && follower.timeUntilEnd(last) > maxOrdinaryRefusal {
		return false
	}
	leader := a.timelines[last.State.Leader]
	if last.Kind != kafkalogs.LeaderBehind || leader == nil {
		return true
	}
	lastRole := &kafkalogs.Fact{Time: leader.life.lastRoles[last.Partition]}
	sinceLastRole, hasRole := timeBetween(lastRole, last)
	leaderCaughtUp := hasRole && sinceLastRole < assumedClockSkew
	return !leaderCaughtUp
}

// describeRefusals returns a finding if the refusals lasted for more than a moment.
func (a *analysis) describeRefusals(t *brokerTimeline, r *fetchRefusals) (_ Finding, lasted time.Duration) {
	first := r.lines[0]
	lines, lasted := longestRetryRun(r.lines)
	howLong := ""
	switch {
	case first.State.LeaderEpoch == kafkalogs.Unknown:
		if lines != nil {
			lines = []*kafkalogs.Fact{lines[0], lines[len(lines)-1]}
		}
	case r.end != nil: // a fenced follower says so once, and waits
		lines = []*kafkalogs.Fact{first, r.end}
		lasted, _ = timeBetween(first, r.end)
	default:
		lines = []*kafkalogs.Fact{first}
		lasted, _ = timeBetween(first, &kafkalogs.Fact{Time: t.lastTime})
		howLong = ", until its log ends"
	}
	if lasted < maxOrdinaryRefusal {
		return Finding{}, 0
	}
	howLong = fmt.Sprint(roundedDuration(lasted), howLong)
	leader, follower := nodeName(first.State.Leader), nodeName(t.broker)
	if first.Kind == kafkalogs.LeaderBehind {
		why := a.timelines[first.State.Leader].stillUnregistered()
		text := fmt.Sprintf("%s did not know the leader epoch of %s that its follower %s had, for %s", leader, first.Partition, follower, howLong)
		return newFinding(Behind, first.Partition, text, append(lines, why...)...).withDetails(": it refused fetches with UNKNOWN_LEADER_EPOCH%s", why), lasted
	}
	from, _ := timeOf(lines[0])
	why := t.causeOf(from, from.Add(lasted))
	text := fmt.Sprintf("%s had an old leader epoch of %s, and could not copy it for %s", follower, first.Partition, howLong)
	return newFinding(Behind, first.Partition, text, append(lines, why...)...).withDetails(": %s refused its fetches with FENCED_LEADER_EPOCH%s", leader, why), lasted
}
