package runs

import (
	"slices"
	"strings"
)

// A result often advises the user to change a flag. This file builds such advice from the settings of the run, so
// that it names only flags that the same command accepts, and that can make a difference. Each piece of advice is a
// clause such as "raise --time or --fault-rest", or "" if no flag would help.

// Flag is a setting of a run that advice may name.
type Flag string

// The flags that advice may name.
const (
	FlagTime         Flag = "time"
	FlagSettle       Flag = "settle"
	FlagClients      Flag = "clients"
	FlagRate         Flag = "rate"
	FlagOpTimeout    Flag = "op-timeout"
	FlagFaultFor     Flag = "fault-for"
	FlagFaultRest    Flag = "fault-rest"
	FlagDeposeWithin Flag = "depose-within"
)

// AdvisableFlags returns all values of Flag.
func AdvisableFlags() []Flag {
	return []Flag{FlagTime, FlagSettle, FlagClients, FlagRate, FlagOpTimeout, FlagFaultFor, FlagFaultRest, FlagDeposeWithin}
}

// Repeats says whether a run goes on after its planned end, to repeat the faults that have missed their aim. It is empty
// for a run that never does, such as one with a schedule.
type Repeats string

const (
	// RepeatsUpToLimit is for a run that does so.
	RepeatsUpToLimit Repeats = "up-to-limit"
	// RepeatsWithoutTime is for a run that would do so if its length had not been given.
	RepeatsWithoutTime Repeats = "without-time"
)

// CanChange reports whether the command of the run accepts another value for a flag, and whether that has an effect.
func (i *Info) CanChange(flag Flag) bool {
	if _, exists := i.Settings[string(flag)]; !exists {
		return false
	}
	// A schedule or a trouble takes the place of the faults, and has its own times.
	drawsFaults := !slices.Contains([]string{"", "none"}, i.Settings["faults"])
	// Without a wait for the new leader, a fault has a fixed length.
	awaitsLeader := !slices.Contains([]string{"", "0s"}, i.Settings[string(FlagDeposeWithin)])
	switch flag {
	case FlagTime:
		return i.Settings["crash-image"] == ""
	case FlagFaultRest:
		return drawsFaults
	case FlagFaultFor:
		return drawsFaults && !awaitsLeader
	case FlagDeposeWithin:
		return drawsFaults && awaitsLeader
	case FlagSettle, FlagClients, FlagRate, FlagOpTimeout:
	}
	return true
}

// AdviseRaising returns the advice to raise the flags. It leaves out any that the run cannot change.
func (i *Info) AdviseRaising(flags ...Flag) string { return i.advise("raise", flags) }

// AdviseLowering is like AdviseRaising, but advises lower values.
func (i *Info) AdviseLowering(flags ...Flag) string { return i.advise("lower", flags) }

func (i *Info) advise(verb string, flags []Flag) string {
	var names []string
	for _, flag := range flags {
		if i.CanChange(flag) {
			names = append(names, "--"+string(flag))
		}
	}
	if names == nil {
		return ""
	}
	return verb + " " + strings.Join(names, " or ")
}

// AdviseMoreFaults returns the advice for faults that missed their aim by chance.
func (i *Info) AdviseMoreFaults() string {
	switch {
	case i.Repeats == RepeatsUpToLimit: // the run has already done what a longer --time would
		return "a busy machine makes that likely, so try again with less load on it"
	case i.Repeats == RepeatsWithoutTime:
		return "leave out --" + string(FlagTime) + ", so that the run repeats its faults until they hit"
	case i.Settings["schedule"] != "":
		return "run the schedule again"
	}
	return i.AdviseRaising(FlagTime)
}

// AdviseLongerFaults returns the advice for faults that ended before the leader was replaced.
func (i *Info) AdviseLongerFaults() string {
	if i.Settings["schedule"] != "" {
		return "make these faults longer in the schedule"
	}
	advice := i.AdviseRaising(FlagFaultFor, FlagDeposeWithin)
	if advice != "" && i.Repeats != RepeatsUpToLimit { // the end of the run ends a fault too
		advice += ", and --" + string(FlagTime) + " to make room"
	}
	return advice
}

// WithAdvice appends advice, which may be empty, to the text of a warning.
func WithAdvice(text, advice string) string {
	if advice == "" {
		return text
	}
	return text + "; " + advice
}
