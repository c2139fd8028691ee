// Package modeltest makes histories for the tests of the checker: from short texts, or at random.
package modeltest
