// Package vocab has the usual names of fields, and the usual words for functions, outcomes and locks. Names and words
// are compared in their folded form: only letters and digits, in lower case.
package vocab
