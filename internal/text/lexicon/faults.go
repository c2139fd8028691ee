package lexicon

import (
	"slices"
	"strings"
)

// UnnamedFault is the fault of the functions start and stop.
const UnnamedFault = "fault"

// FaultMoment returns the fault that a function begins or ends; "" if it does neither.
func FaultMoment(f string) (name string, ends bool) {
	switch f {
	case "start", "stop":
		return UnnamedFault, f == "stop"
	case "kill", "restart", "recover":
		return "kill", f != "kill"
	case "pause", "resume":
		return "pause", f == "resume"
	case "bump-clock", "strobe-clock", "reset-clock":
		return "clock", f == "reset-clock"
	}
	if verb, name, _ := strings.Cut(f, "-"); slices.Contains([]string{"start", "stop", "heal"}, verb) {
		return name, verb != "start"
	}
	return "", false
}

// namedEvents are the events with a meaning of their own, which are neither operations nor faults.
var namedEvents = []string{
	"leads", "claims", "resigns", "works", FoundDown, "members", "leader-only", "guarantees", "ordered-per-key", OneTopic,
	"store-has", "final-reads",
}

// IsUnfamiliarEvent reports whether a function is neither a named event, nor the beginning or end of a fault.
func IsUnfamiliarEvent(f string) bool {
	name, _ := FaultMoment(f)
	isOfFault := name != "" || HealsAny(f)
	return f != "" && !isOfFault && !slices.Contains(namedEvents, f)
}

// HealsAny reports whether a function undoes faults, whatever their names are.
func HealsAny(f string) bool {
	verb, _, _ := strings.Cut(f, "-")
	return verb == "heal" || f == "stop-all"
}
