// Package listappend is the workload of transactions: clients append to a few lists and
// read them. Transactions that append have one to four steps; others read every list at
// once.
//
// It is not for import, and may change in any release. Programs start with [github.com/stalemate-io/stalemate.Run].
//
// A list that was read shows the order in which its elements were appended. So a history
// of such transactions reveals almost everything that happened in a database, and package
// checker can determine which isolation levels it satisfies.
//
// Readers use every node and every path, which shows whether a standby saw two
// transactions in a different order than its primary did.
//
// Every element is appended once. When a list is full, another replaces it, since lists
// are always read as a whole. After everything is healed and all nodes agree, every list
// that ever existed is read once more: otherwise the order of appends that were never
// read would not be known.
package listappend
