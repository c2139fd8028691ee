// Package findings answers the question: what does the check of one read path report?
//
// It owns [Path], which the packages objects, transactions, messages and coordination fill in and return, and from
// which package checker concludes a verdict. It also has the steps that these checks share. Each receives a Path
// and adds to it: the statistics of stale reads (spread.go, converge.go), the episodes (episodes.go), and the
// sequential and causal levels (causal.go).
package findings
