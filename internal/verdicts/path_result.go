package verdicts

import "cmp"

// Together names the result for the reads of several paths as one history.
const Together = "together"

// PathName returns the name of a path in a verdict; reads without a path get a name too.
func PathName(path string) string {
	return cmp.Or(path, "unnamed")
}
