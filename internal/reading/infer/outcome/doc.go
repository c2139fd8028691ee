// Package outcome infers what a status, an error or a flag says about how an operation ended. If a value may mean
// several things, it returns all of them.
package outcome
