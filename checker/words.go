package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/internal/english"
)

// The texts of this package use these all the time.
var (
	ms           = words.MS
	milliseconds = words.Milliseconds
	seconds      = words.Seconds
	plural       = english.Count
	prefixed     = words.Prefixed
)
