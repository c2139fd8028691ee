// Package timing infers how to read one time and a duration: their units, and whether the time is the start or the
// end of the operation.
package timing
