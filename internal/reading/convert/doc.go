// Package convert reads the files of one history. It runs the steps of the reader in their order:
//
//  1. Package split turns the files into one table of records (records.go).
//  2. Package infer decides what the records mean, and returns a plan.
//  3. Package translate makes the history (read.go).
//  4. Some questions need the whole history, such as whether its times contradict its order (review.go).
//
// A file in our own format or Jepsen's needs no table, since package histories reads it faster (direct.go).
//
// The other files tell the user how the files were read, and what to do if they cannot be.
package convert
