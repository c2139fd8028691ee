// Package split is the first step of reading a log. It finds out the format of a text, and splits the text into
// records, each with its line number and its named fields.
package split
