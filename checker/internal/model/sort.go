package model

import "slices"

// sortByHigh sorts words by their upper 32 bits, in linear time for long inputs. It
// returns the sorted words and a spare buffer, which may have been swapped.
func sortByHigh(words, spare []uint64) (sorted, rest []uint64) {
	if len(words) < 512 {
		slices.Sort(words)
		return words, spare
	}
	if cap(spare) < len(words) {
		spare = make([]uint64, len(words))
	}
	spare = spare[:len(words)]
	high := uint64(0)
	for _, w := range words {
		high |= w >> 32
	}
	const digit = 11
	var count [1 << digit]int
	for shift := 0; high>>shift != 0; shift += digit {
		clear(count[:])
		for _, w := range words {
			count[w>>(32+shift)&(1<<digit-1)]++
		}
		at := 0
		for d, n := range count {
			count[d] = at
			at += n
		}
		for _, w := range words {
			d := w >> (32 + shift) & (1<<digit - 1)
			spare[count[d]] = w
			count[d]++
		}
		words, spare = spare, words
	}
	return words, spare
}

// LastWith returns the last of n places for which has is true, or -1. has must be true up
// to some place and false from there on. The search moves outward from a guess.
func LastWith(n, guess int, has func(i int) bool) int {
	lo, hi := guess, guess+1 // once widened, has is true of lo and false of hi
	for step := 1; lo >= 0 && !has(lo); step *= 2 {
		lo, hi = lo-step, lo
	}
	lo = max(lo, -1)
	for step := 1; hi < n && has(hi); step *= 2 {
		lo, hi = hi, hi+step
	}
	hi = min(hi, n)
	for hi-lo > 1 {
		if mid := int(uint(lo+hi) / 2); has(mid) {
			lo = mid
		} else {
			hi = mid
		}
	}
	return lo
}
