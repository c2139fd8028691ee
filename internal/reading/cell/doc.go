// Package cell tells what the value of one field looks like: a flag, an outcome, a role or a time. It knows
// nothing about the field or the other records.
package cell
