package checker

import "github.com/stalemate-io/stalemate/internal/text/english"

// were counts things in the past.
func were(n int, what string) string {
	if n == 1 {
		return "1 " + what + " was"
	}
	return english.Count(n, what) + " were"
}
