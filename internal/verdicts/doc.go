// Package verdicts declares the result of a check, and everything in it: levels, anomalies, episodes, failovers and so on.
// The checks fill in these types, and policies and reports read them.
//
// A result has three layers, each of which embeds the one before:
//
//	PathResult     the levels, anomalies and staleness of the reads on one read path
//	HistoryResult  that for all reads, with the result of each path, the episodes, the failovers and the lost writes
//	Verdict        that, with the final answer and with what a run knows besides its history
//
// stored.go has the JSON form, which is verdict.json. Package migrate reads the forms of earlier releases.
//
// A stored verdict may have lost its history. So whatever a user can require afterwards, such as a limit on staleness or
// that no deposed leader served a stale read, is decided here, from the fields of a result alone. The methods for that
// begin with Judge.
//
// The comments on types, fields and constants become the descriptions in docs/reference/verdict.schema.json, up to the words
// "In Go,".
package verdicts
