// Package hints answers the question: could a failure be due to how the history was recorded or read?
//
// A [Guesser] receives a history and the result of its check. It checks again with other initial values
// (initial.go) or another model, and returns a sentence that names the flag to try. [ChangedType] notices values
// such as 7 and "7". A hint never changes an answer.
package hints
