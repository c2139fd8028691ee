package order

import (
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
)

var fuzzHistories = modeltest.Histories
