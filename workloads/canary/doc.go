// Package canary judges a live system continuously, by a register that one client writes and
// others read on every node and read path.
//
// It is not for import, and may change in any release. Programs start with [github.com/stalemate-io/stalemate.Run].
//
// A Judge sends no requests and has no clock: it is told when an operation begins and how it
// ends. Its findings are those that package checker would prove from the whole history, but it
// keeps only a few numbers. A Report follows how each node does on each path, and says when
// that changes. An Excerpt has the last minutes of it as a history for the checker.
//
// A Judge needs one number for each node, path and open read: a value covers the writes that
// are certainly not newer, and an answer is stale if a write that it does not cover was known
// before the read began. Tests compare it with the checker on random histories: it may find
// less, but never more.
//
// An Excerpt can be judged without what happened before. The values of writes are their order,
// so a few remembered operations are enough, at the places that they had among the writes.
// Tests check excerpts of random histories: they show everything that was reported, and nothing
// that the whole history does not show.
package canary
