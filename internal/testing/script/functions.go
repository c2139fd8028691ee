package script

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

var (
	roleFunctions    = []string{"leads", "claims", "resigns", "works"}
	clusterFunctions = append([]string{"members", "leader-only", "guarantees", "ordered-per-key", "store-has"}, roleFunctions...)
	nemesisFunctions = []string{"start", "stop", "kill", "restart", "pause", "resume", "heal", "final-reads"}
)

// usualProcess returns the name of the process that has a function, or "" for a client.
func usualProcess(function string) string {
	isNamedFault := strings.HasPrefix(function, "start-") || strings.HasPrefix(function, "stop-")
	switch {
	case isNamedFault || slices.Contains(nemesisFunctions, function):
		return histories.Nemesis.Name
	case slices.Contains(clusterFunctions, function):
		return histories.Cluster.Name
	}
	return ""
}

func isFunction(word string) bool {
	isQuoted := strings.HasPrefix(word, `"`) && strings.HasSuffix(word, `"`)
	return isQuoted || functions.Named(word).Known() || usualProcess(word) != ""
}

// takesNoArgument reports whether the only value of an operation is its result.
func takesNoArgument(function string) bool {
	f := functions.Named(function)
	return f == functions.Acquire || (f.Reads() && !f.HasSteps())
}
