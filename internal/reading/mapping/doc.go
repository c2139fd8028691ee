// Package mapping defines what the fields and words of a file mean. A Mapping comes from the user's flags, from a
// mapping file, or from inference. A Question lists the mappings between which the data cannot decide.
package mapping
