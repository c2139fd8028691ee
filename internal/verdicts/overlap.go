package verdicts

import "time"

// OrdinaryOverlap is for how long two nodes may both have the role of leader in an ordinary change of leader, in which
// the news reaches one before the other. Its value is a judgement: a lower limit would blame slow handovers, and a higher
// one would miss deposed leaders.
const OrdinaryOverlap = time.Second
