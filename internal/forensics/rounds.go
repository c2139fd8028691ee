package forensics

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file decides what repeated readings of one item show. With a leader that moves from 1 to 2:
//
//	           10:00  10:02
//	ZooKeeper  2      2
//	broker 1   1      2      caught up: its first reading is replaced by its second
//	broker 2   1      1      has differed for two minutes, which is no longer lag
//
// A reading is replaced only by one that is known to be later, and from the same server. Otherwise the answer of a healthy
// server could hide the answer of a stale server.

// minLasting is how long a difference must last to be a divergence.
const minLasting = time.Minute

// itemReading is the value of an item in one copy.
type itemReading struct {
	held  *metadataCopy
	value string
	line  int
	// time is zero if the file does not show it.
	time time.Time
}

// readingSeries has the readings that were made at one address, the oldest first.
type readingSeries struct {
	readings []itemReading
	// replacesEarlier means that the readings are from one server, and that their order is known.
	replacesEarlier bool
}

// seriesKey is equal for the copies that were read at the same address.
type seriesKey struct {
	kind     kafkameta.Kind
	server   string
	listener int
	// isOneServer is false if several servers may answer at that address.
	isOneServer bool
	// only is set for a copy that no other repeats.
	only *metadataCopy
}

// numberedHost matches the address of a single server. A name without a number may belong to a load balancer.
var numberedHost = regexp.MustCompile(`^[^,:]*\d[^,]*$`)

func (c *metadataCopy) seriesKey() seriesKey {
	key := seriesKey{kind: c.Kind, server: cmp.Or(c.Host, c.File), listener: c.listener}
	switch {
	case c.dump != nil || c.isFromLogs || c.IsEdited:
		return seriesKey{only: c}
	case c.Broker != kafkameta.Unknown:
		key.server = nodeName(c.Broker)
		key.isOneServer = true
	case c.Kind == kafkameta.ZooKeeper:
		key.isOneServer = numberedHost.MatchString(c.askedAddress())
	}
	return key
}

func seriesOf(readings []itemReading) (all []readingSeries) {
	for _, own := range groupBy(readings, func(i int) seriesKey { return readings[i].held.series }) {
		isOrdered := sortReadings(own)
		all = append(all, readingSeries{own, isOrdered && own[0].held.series.isOneServer})
	}
	return all
}

// sortReadings sorts readings by their times, or else by their lines, and reports whether that is their true order.
func sortReadings(readings []itemReading) (isOrdered bool) {
	hasTimes := haveOneClock(readings)
	slices.SortStableFunc(readings, func(a, b itemReading) int {
		if hasTimes && !a.time.Equal(b.time) {
			return a.time.Compare(b.time)
		}
		return cmp.Compare(a.line, b.line)
	})
	for i := 1; i < len(readings); i++ {
		before := readings[i-1]
		after := readings[i]
		isAppended := before.held.File == after.held.File && before.held.Heading == after.held.Heading
		isLater := hasTimes && after.time.After(before.time)
		if !isAppended && !isLater {
			return false
		}
	}
	return true
}

// haveOneClock reports whether all readings have times that can be compared. The offset of a zone such as CET is not known.
func haveOneClock(readings []itemReading) bool {
	zone, _ := readings[0].time.Zone()
	return !slices.ContainsFunc(readings, func(r itemReading) bool {
		other, _ := r.time.Zone()
		return r.time.IsZero() || other != zone
	})
}

// itemHistory has all readings of an item.
type itemHistory struct {
	series []readingSeries
	// differ reports whether some readings disagree. Different values may agree, such as a leader with and without its epoch.
	differ func([]itemReading) bool
}

func (h itemHistory) isRepeated() bool {
	return slices.ContainsFunc(h.series, func(s readingSeries) bool { return len(s.readings) > 1 })
}

// current returns the readings that no later one replaces.
func (h itemHistory) current() (readings []itemReading) {
	for _, s := range h.series {
		if s.replacesEarlier {
			readings = append(readings, s.last())
		} else {
			readings = append(readings, s.readings...)
		}
	}
	return readings
}

func (s readingSeries) last() itemReading { return s.readings[len(s.readings)-1] }

// lastAtEachAddress is like current, but takes every address for one server.
func (h itemHistory) lastAtEachAddress() []itemReading {
	return xslices.ConvertAll(h.series, readingSeries.last)
}

// lagging returns the readings of one server that disagreed with another's in the same round, and then its last reading. It returns
// nil if the copies only changed together between rounds. The current readings must agree.
func (h itemHistory) lagging() (early []itemReading, late itemReading) {
	for _, s := range h.series {
		for round, r := range s.readings {
			disagrees := func(other readingSeries) bool {
				return h.differ([]itemReading{r, other.readings[min(round, len(other.readings)-1)]})
			}
			if r.value != s.last().value && h.differ([]itemReading{r, s.last()}) && slices.ContainsFunc(h.series, disagrees) {
				early = append(early, r)
			}
		}
		if early != nil {
			return early, s.last()
		}
	}
	return nil, itemReading{}
}

// steadyRuns returns stretches of readings with one value that reach to the end of the series.
func (s readingSeries) steadyRuns() (runs [][]itemReading) {
	if s.replacesEarlier {
		first := len(s.readings) - 1
		for first > 0 && s.readings[first-1].value == s.last().value {
			first--
		}
		return [][]itemReading{s.readings[first:]}
	}
	// Several servers may have answered, so each value that is still there in the last round is a run of its own.
	byValue := map[string][]itemReading{}
	for _, r := range s.readings {
		byValue[r.value] = append(byValue[r.value], r)
	}
	for _, value := range slices.Sorted(maps.Keys(byValue)) {
		run := byValue[value]
		if s.last().time.Sub(run[len(run)-1].time) < minLasting/2 {
			runs = append(runs, run)
		}
	}
	return runs
}

// lasting returns for how long two copies have both kept values that disagree. isSeenTwice is true if both were read more than
// once. The duration is 0 if the files do not show it.
func (h itemHistory) lasting() (longest time.Duration, isSeenTwice bool) {
	var runs [][]itemReading
	for _, s := range h.series {
		runs = append(runs, s.steadyRuns()...)
	}
	runs = slices.DeleteFunc(runs, func(run []itemReading) bool { return len(run) < 2 })
	for i, a := range runs {
		for _, b := range runs[:i] {
			overlap := overlapOfRuns(a, b)
			mayBeOneLoop := overlap == 0 && a[0].held.series == b[0].held.series
			isNews := a[0].value != b[0].value && !mayBeOneLoop && (!isSeenTwice || overlap > longest)
			if isNews && h.differ([]itemReading{a[len(a)-1], b[len(b)-1]}) {
				longest = overlap
				isSeenTwice = true
			}
		}
	}
	return longest, isSeenTwice
}

func overlapOfRuns(a, b []itemReading) time.Duration {
	if !haveOneClock(slices.Concat(a, b)) {
		return 0
	}
	begin := slices.MaxFunc([]time.Time{a[0].time, b[0].time}, time.Time.Compare)
	end := slices.MinFunc([]time.Time{a[len(a)-1].time, b[len(b)-1].time}, time.Time.Compare)
	return max(0, end.Sub(begin))
}

// How to get readings that decide.
const (
	saveAgain = "Append the same output to the same files after two minutes, with the output of `date` above each round, or use `stalemate watch kafka`"
	askByName = "Ask each broker with `kcat -L`, and each server of ZooKeeper by its own name"
)

// judgeLasting decides about an item whose current readings disagree. It returns how long that has lasted if it is a divergence, and
// otherwise says what is missing for a decision.
func (h itemHistory) judgeLasting(limit time.Duration) (lasted time.Duration, advice string) {
	lasted, isSeenTwice := h.lasting()
	switch {
	case lasted >= limit:
		return lasted, ""
	case lasted > 0:
		return 0, fmt.Sprintf("the difference is in several rounds, but they are only %s apart, and lag may last for %s. %s", lasted, limit, saveAgain)
	case isSeenTwice:
		return 0, "the difference is in several rounds, so it is a divergence unless they were only seconds apart, which the files do not show. " +
			"Put the output of `date` above each round"
	case !h.isRepeated():
		return 0, "one reading of each copy cannot tell lag from divergence. " + saveAgain + ": a difference that lasts is a divergence"
	case len(h.series) == 1:
		return 0, "nothing shows whether the readings are of several servers, or of one at different times. " + askByName + ". " + saveAgain
	case !h.differ(h.lastAtEachAddress()):
		return 0, "some readings agree, but nothing shows that the server that differed has caught up. " + askByName +
			", and put the output of `date` above each round"
	}
	return 0, "the copies differ in their last readings, but no two of them kept different values through two rounds. " + saveAgain
}

// readingOf returns a copy's value, which a line shows.
func (c *metadataCopy) readingOf(value string, line logfact.Line) itemReading {
	return itemReading{held: c, value: value, line: line.Number, time: c.transcript.TimeAbove(line.Number)}
}
