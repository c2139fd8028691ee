// Package catalog answers the question: which models are there, and which one does a history have?
//
// It owns the [Descriptor] of each model, which says all that the checks need to know about it. A new model is
// mostly one entry in models.go, and its sequential specification in package model. [Choose] receives a history,
// and returns the descriptor that its functions suggest. This package judges nothing.
package catalog
