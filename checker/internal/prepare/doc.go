// Package prepare answers the question: can this history be checked with these options?
//
// [NewInput] receives a history and the options. It chooses the model, applies the initial values, and refuses what
// could not be checked or would pass for no reason (contract.go). It returns the [Input] that all checks of models
// take. [State] has the caches that several checks of one history share.
package prepare
