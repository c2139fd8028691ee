// Package survey counts what the records of a history have in each field, and states facts about all of them, such
// as "some write wrote this value". The other packages infer from these facts, and so never from one record alone.
package survey
