package serverlog

import (
	"math"
	"slices"
	"time"
)

// ranks is the number of ranks. A line of a low rank is left out last. Only folded lines have the highest.
const ranks = 256

// A line's rank grows each time that its repeats or its distance double. Its repeats are how often its node has printed its
// shape in that second, and its distance is the time to the nearest moment. So the 16th copy of a line right at a moment
// has rank 24, as has a single line that is 0.63 s away.
const (
	ranksPerDoubledRepeats  = 6
	ranksPerDoubledDistance = 4
	unitOfDistance          = 10 * time.Millisecond
)

// forEachRanked calls take with each line and its rank.
func (g Log) forEachRanked(folded folds, moments []time.Duration, take func(l Line, fold Fold, rank int)) error {
	repeats := map[nodeShape]int{}
	second := time.Duration(math.MinInt64)
	return g.eachWith(folded, func(l Line, fold Fold) bool {
		if fold != Unfolded {
			take(l, fold, ranks-1)
			return true
		}
		if now := l.At.Truncate(time.Second); now != second {
			clear(repeats)
			second = now
		}
		k := nodeShape{l.Node, shapeOf(l.Text)}
		repeats[k]++
		unitsAway := float64(distanceToNearest(moments, l.At)) / float64(unitOfDistance)
		rank := ranksPerDoubledRepeats*math.Log2(float64(repeats[k])) + ranksPerDoubledDistance*math.Log2(1+unitsAway)
		if l.changesRole() && repeats[k] == 1 {
			rank = 0
		}
		take(l, fold, min(int(rank), ranks-2))
		return true
	})
}

// distanceToNearest returns how far a time is from the nearest of some sorted moments, or 0 if there are none.
func distanceToNearest(moments []time.Duration, at time.Duration) time.Duration {
	if len(moments) == 0 {
		return 0
	}
	i, _ := slices.BinarySearch(moments, at)
	return min((at - moments[max(0, i-1)]).Abs(), (at - moments[min(i, len(moments)-1)]).Abs())
}

// lastRankWithRoom fills some room with the lines of each rank in turn. It returns the rank at which it stops, and the
// bytes that are left for the lines of that rank.
func lastRankWithRoom(bytesOfRank [ranks]int, room int) (rank, left int) {
	for rank < ranks-1 && bytesOfRank[rank] <= room {
		room -= bytesOfRank[rank]
		rank++
	}
	return rank, room
}
