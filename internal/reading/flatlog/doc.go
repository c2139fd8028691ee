// Package flatlog reads logs whose lines are not yet the operations of a model: a produced or consumed message, what
// a node said about the leader, or a lock that changed hands.
//
// Each kind of log takes two steps. Its infer function completes the user's mapping, and asks about everything that
// could mean something else. Its translate function then turns the lines into ordinary records, and takes all fields
// and words from that mapping.
//
// A column that no name explains is tried in each role that it could have. The measure is the number of misfits: lines
// that make no sense under a mapping, such as a release by an instance that holds no lock. A choice with more misfits
// is dropped. A choice with fewer is supported. If the number stays the same, the name of the column decides.
package flatlog
