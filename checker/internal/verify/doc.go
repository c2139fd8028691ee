// Package verify confirms passes. It receives a history and a certificate, and returns an error unless the
// certificate shows what is claimed. It searches for nothing, and shares only package histories with the checks, so
// a bug in a check cannot also be here. Each function follows one definition of docs/reference/verdict.md.
//
// Operations are given as indexes into History.Operations. A position is the index of an event in the history, as in
// Operation.Invoked and Operation.Completed.
package verify
