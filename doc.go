// Package stalemate checks whether a replicated system keeps its promises of consistency, and says when
// which node served stale or contradictory reads.
//
// Start here. Programs need only this package, the packages named below, and the types of histories and checker
// that it uses. No other package is for import.
//
// It gives the same answers as the command stalemate. There are three ways to get one:
//
//   - [Check] and [CheckFile] check a history: what clients asked, and what they were told. Package
//     [github.com/stalemate-io/stalemate/fromporcupine] does that for a porcupine model.
//   - [Run] starts real servers, breaks them while clients work, and checks that history. Package
//     [github.com/stalemate-io/stalemate/experiment] describes such runs.
//   - Package [github.com/stalemate-io/stalemate/experiment/inprocess] does the same to a cluster that is
//     written in Go, in virtual time, inside go test.
//
// In a test, [Require] fails with what happened, and leaves a report to look at:
//
//	func TestRecordedHistory(t *testing.T) {
//		result, err := stalemate.CheckFile(t.Context(), "testdata/history.jsonl", stalemate.Options{})
//		stalemate.Require(t, result, err)
//	}
//
// This package imports no client of Docker or of a database.
package stalemate
