package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
)

var fuzzHistories = modeltest.Histories

// named returns the built-in model of an object.
func named(object *model.Model) Model {
	m, _ := ParseModel(object.Name)
	return m
}
