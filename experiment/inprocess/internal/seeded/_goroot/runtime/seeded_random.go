package runtime

// A goroutine has a stream of random numbers for each purpose. Each begins anew in each turn.
type seededStream int

const (
	seededRanks seededStream = iota
	seededHeirs
	seededSelects
	seededMaps
	// seededProgram is for math/rand and crypto/rand, and seededOthers for all else that asks the runtime.
	seededProgram
	seededOthers
	seededPreemptions
	seededStreams
)

// seededMix is the output function of SplitMix64.
//
//go:nosplit
func seededMix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

//go:nosplit
func (s *seededGoroutine) nth(stream seededStream, n uint64) uint64 {
	return seededMix(seededMix(s.key+s.turns*uint64(seededStreams)+uint64(stream)) + n*0x9e3779b97f4a7c15)
}

//go:nosplit
func (s *seededGoroutine) draw(stream seededStream) uint64 {
	s.draws[stream]++
	return s.nth(stream, s.draws[stream])
}

// SeededRandom is the source of math/rand and crypto/rand.
func SeededRandom() uint64 { return getg().seeded.draw(seededProgram) }

// seededMapRandom chooses the seed of a map, or where a loop over it begins. It returns the same many times in a
// turn, so that printing one map does not change the order of the next.
func seededMapRandom() uint64 {
	const repeats = 1 << 16
	s := &getg().seeded
	s.draws[seededMaps]++
	return s.nth(seededMaps, s.draws[seededMaps]/repeats)
}
