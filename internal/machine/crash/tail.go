package crash

import "strings"

// TailLines is how many lines of a node's log an error shows.
const TailLines = 12

// Tail returns the last n lines of what a program printed, without a final line break.
func Tail(printed string, n int) string {
	lines := strings.Split(strings.TrimRight(printed, "\n"), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}
