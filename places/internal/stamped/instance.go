package stamped

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// Instance tells an application what one of its instances has printed, and when by this machine's clock. A nil
// Instance does nothing.
//
// The offset is what has to be added to a time of the engine to get ours. No line arrives before it was printed, so
// each line gives an upper bound on the offset.
type Instance struct {
	name string
	of   systems.Instances

	leastOffset, mostOffset time.Duration
	knowsLeast, knowsMost   bool
	// asked is when the present stream was asked for, or zero. hasFreshLine is set once a line came that was no part of a backlog.
	asked        time.Time
	hasFreshLine bool
}

const (
	// backlogTime is how long a new stream may take to bring the lines that were waiting.
	backlogTime = 3 * time.Second
	// longestDelay is how late the quickest line of an open stream may be. Any more is the error of a clock.
	longestDelay = 300 * time.Millisecond
)

// NewInstance returns nil unless a name is that of an instance whose lines are wanted.
func NewInstance(name string, of systems.Instances) *Instance {
	if !slices.Contains(of.Names, name) || of.Printed == nil || of.Asked == nil {
		return nil
	}
	return &Instance{name: name, of: of}
}

// SetClock says that the engine's clock showed a time when it was asked at a time of ours.
func (in *Instance) SetClock(showed, asked time.Time) {
	if in != nil {
		in.leastOffset = asked.Sub(showed)
		in.knowsLeast = true
	}
}

// Stream calls copyLines, which asks for the lines that are missing, and perhaps for all further ones.
func (in *Instance) Stream(copyLines func() error) error {
	if in == nil {
		return copyLines()
	}
	in.asked = time.Now()
	answered := in.of.Asked(in.name)
	err := copyLines()
	answered(err == nil)
	in.asked = time.Time{}
	return err
}

func (in *Instance) take(line string, stamp time.Time) {
	if in == nil {
		return
	}
	now := time.Now()
	age := now.Sub(stamp)
	if !in.knowsMost || age < in.mostOffset {
		in.mostOffset = age
		in.knowsMost = true
	}
	in.hasFreshLine = in.hasFreshLine || (!in.asked.IsZero() && now.Sub(in.asked) > backlogTime)
	least := in.leastOffset // if that is not known, the clocks are taken to agree until a line shows otherwise
	if isBehind := in.hasFreshLine && in.mostOffset > longestDelay; !in.knowsLeast && (isBehind || in.mostOffset < 0) {
		least = in.mostOffset - longestDelay
	}
	in.of.Printed(in.name, line, now.Add(min(least, in.mostOffset)-age), now.Add(in.mostOffset-age))
}
