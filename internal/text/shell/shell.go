// Package shell quotes the words of the commands that messages suggest.
package shell

import "strings"

// plain are the characters that mean nothing special to a POSIX shell.
const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=,+@%"

// Word quotes a word, if necessary, so that a shell reads it as one word.
func Word(s string) string {
	if s != "" && strings.Trim(s, plain) == "" {
		return s
	}
	return Quoted(s)
}

// Quoted is like Word, but quotes every word.
func Quoted(s string) string {
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
