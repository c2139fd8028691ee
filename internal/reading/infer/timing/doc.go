// Package timing infers how to read one time and a duration: their units, and whether the time is the start or the
// end of the operation. It also asks about the unit, the rounding and the order of a history's times.
package timing
