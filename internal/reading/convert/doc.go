// Package convert is the last step of reading a log. It passes each record through the mapping that the packages in
// infer have found, and builds the history.
//
// Inference sees only the first records, so that a large file is usually read once. The conversion counts all records
// in a survey. If they contradict a fact that inference relied on, the file is read again with the whole survey.
//
// A file in our own format needs no conversion. Package histories reads it, and the result is only examined.
package convert
