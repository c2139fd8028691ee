package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Short names for the formatting functions that most messages of this package use.
var (
	ms           = words.MS
	milliseconds = words.Milliseconds
	seconds      = words.Seconds
	plural       = english.Count
	prefixed     = words.Prefixed
)
