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

// HealsAny reports whether a function undoes faults, whatever their names are.
func HealsAny(f string) bool {
	verb, _, _ := strings.Cut(f, "-")
	return verb == "heal" || f == "stop-all"
}
