package runtime

import "unsafe"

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

// seededKeys has for the hash of each key that holds an address when it was last put into a map.
var seededKeys struct {
	ages map[uintptr]uint64
	puts uint64
}

//go:linkname seededNoteKey internal/runtime/maps.seededNoteKey
func seededNoteKey(hash uintptr) {
	mp := acquirem()
	if seededKeys.ages == nil {
		seededKeys.ages = map[uintptr]uint64{}
	}
	seededKeys.puts++
	seededKeys.ages[hash] = seededKeys.puts
	releasem(mp)
}

//go:linkname seededAgeOfKey internal/runtime/maps.seededAgeOfKey
func seededAgeOfKey(hash uintptr) uint64 {
	mp := acquirem()
	age := seededKeys.ages[hash]
	releasem(mp)
	return age
}

// seededAddresses has what SeededAddress has returned. It keeps its keys alive, so that none is used again.
var seededAddresses map[unsafe.Pointer]uintptr

// SeededAddress returns the number that a node prints for a pointer.
func SeededAddress(p unsafe.Pointer) uintptr {
	const first = 0xc000000000
	if p == nil || !seededOwns(getg()) {
		return uintptr(p)
	}
	if seededAddresses == nil {
		seededAddresses = map[unsafe.Pointer]uintptr{}
	}
	if seededAddresses[p] == 0 {
		seededAddresses[p] = first + 16*uintptr(len(seededAddresses))
	}
	return seededAddresses[p]
}
