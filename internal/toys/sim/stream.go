package sim

import "math/rand/v2"

// stream returns the source of random numbers for one purpose. The streams are independent,
// so a fault on one link, or a node that uses one more random number, changes nothing
// elsewhere. Without this, schedules could not be shrunk.
func stream(seed uint64, purpose string, number uint64) *rand.Rand {
	// FNV-1a hashes the purpose. The splitmix64 finisher then makes streams differ even if
	// seeds and numbers are similar.
	h := uint64(14695981039346656037)
	for i := range len(purpose) {
		h = (h ^ uint64(purpose[i])) * 1099511628211
	}
	a := mix(seed ^ mix(h+number))
	return rand.New(rand.NewPCG(a, mix(a^h)))
}

func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
