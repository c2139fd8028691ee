// Package level answers the question: which consistency levels are there, and which anomaly breaks which?
//
// It owns two tables. level.go says which level implies which. kinds.go has one row for each kind of anomaly, with
// its title and the weakest level that it breaks. The package receives no history, and returns only what these
// tables say.
//
// Package checker declares types of the same names for its users, and converts the values.
package level
