// Package readpath answers the question: which reads are checked together, and against which level?
//
// A read path is a way to read, such as from the leader or from a cache. The functions here receive a
// prepare.Input. They return the paths that have reads, a copy of the input with the reads of only some paths, the
// level that several paths have in common, and the paths on which no read succeeded. Package checker runs the
// checks, and combines their results.
package readpath
