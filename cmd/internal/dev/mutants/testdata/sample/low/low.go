// Package low has no tests. Its mutants are tried with the tests of the package that imports it.
package low

func Adult(age int) bool { return age >= 18 }

func Larger(a, b int) int {
	if a > b {
		return a
	}
	return b
}

func Untested(n int) bool { return n == 0 }

func Wait(ready func() bool) {
	for {
		if ready() {
			return
		}
	}
}
