package vocab

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// This file lists the events that are no operations, and the additional fields that checks read in them.

// EventFields has the form that each field must have to take effect.
type EventFields map[string]ValueForm

// A ValueForm is a kind of values, such as integers.
type ValueForm struct {
	Name string
	Fits func(histories.Value) bool
}

var (
	flagForm    = ValueForm{"true or false", func(v histories.Value) bool { return v.Kind() == histories.BoolKind }}
	integerForm = ValueForm{"an integer", histories.Value.IsWholeNumber}
	textForm    = ValueForm{"text", func(v histories.Value) bool { _, ok := v.Name(); return ok }}
	listForm    = ValueForm{"a list", func(v histories.Value) bool { _, ok := v.Elements(); return ok }}
	freeForm    = ValueForm{"a value", func(histories.Value) bool { return true }}

	faultFields = EventFields{
		"what": textForm, "traits": listForm, "deposes": flagForm, "no-effect": textForm, "leaked": flagForm, "disks": freeForm,
		"cut-from": textForm, "shuts-down": flagForm,
	}
	roleFields = EventFields{
		EpochField: integerForm, EarliestField: integerForm, ShardField: freeForm, lateField: integerForm, "exited": flagForm,
		histories.FieldToken: integerForm, histories.FieldLease: integerForm, histories.FieldExpiresIn: integerForm, histories.FieldWaited: integerForm,
		histories.FieldLogFile: textForm, histories.FieldLogLine: integerForm,
	}

	NamedEvents = map[string]EventFields{
		"leads":           roleFields,
		"claims":          roleFields,
		"resigns":         roleFields,
		"works":           {"token": integerForm, EarliestField: integerForm, lateField: integerForm, histories.FieldLogFile: textForm, histories.FieldLogLine: integerForm},
		lexicon.FoundDown: {histories.FieldLogFile: textForm, histories.FieldLogLine: integerForm},
		MembersEvent:      {"role": textForm, lexicon.Polled: flagForm, histories.FieldLocks: flagForm, histories.FieldMayDie: flagForm},
		"leader-only":     {"writes": flagForm},
		GuaranteesEvent:   {},
		"ordered-per-key": {},
		lexicon.OneTopic:  {},
		"store-has":       {"except": listForm},
		FinalReads:        {"settled": flagForm, lexicon.Again: flagForm, "expired": flagForm, "final?": flagForm},
	}
)

// The names of events, and of their fields, that the readers use.
const (
	FinalReads      = "final-reads"
	ShardField      = "shard"
	GroupField      = "group"
	EarliestField   = "earliest"
	lateField       = "late_ns"
	MembersEvent    = "members"
	GuaranteesEvent = "guarantees"
	EpochField      = "epoch"
)

// otherNames has what people call events and their fields instead, folded.
var otherNames = map[string][]string{
	"leads":    {"elected", "election", "leader", "newleader", "leaderchange", "leaderelected", "becameleader", "promoted", "primary"},
	"resigns":  {"stepdown", "stepsdown", "steppeddown", "demoted", "resigned"},
	EpochField: {"term", "generation", "ballot", "view", "leaderepoch", "version"},
	ShardField: {"partition", "range", "group"},
}

// FieldsOfEvent returns nil if no check reads events with this function.
func FieldsOfEvent(function string) EventFields {
	if name, _ := lexicon.FaultMoment(function); name != "" || lexicon.HealsAny(function) {
		return faultFields
	}
	return NamedEvents[function]
}

// ReportsRole reports whether an event says who acts as leader.
func ReportsRole(function string) bool {
	_, isDated := NamedEvents[function][EarliestField]
	return isDated
}

// LikelyEvent returns the event that an unknown function may stand for, or "".
func LikelyEvent(function string) string {
	if hyphenated := strings.Join(lexicon.Words(function), "-"); FieldsOfEvent(hyphenated) != nil {
		return hyphenated
	}
	if verb, name, ok := strings.Cut(function, "-"); ok {
		if meant := suggest.Closest(verb, []string{"start", "stop"}); meant != "" && name != "" {
			return meant + "-" + name
		}
	}
	return cmp.Or(LikelyName(function, NamedEvents), suggest.Closest(function, []string{"kill", "restart", "pause", "resume", "heal"}))
}

// LikelyName returns the key that a name may stand for, or "".
func LikelyName[V any](name string, known map[string]V) string {
	names := slices.Sorted(maps.Keys(known))
	for _, meant := range names {
		if slices.Contains(otherNames[meant], Fold(name)) {
			return meant
		}
	}
	return suggest.Closest(name, names)
}

// MarkerOf returns the event that a word stands for, and the process that records such events. It returns "" if
// the word may be the function of an operation.
func MarkerOf(word string) (function string, process histories.Process) {
	function = strings.Join(lexicon.Words(word), "-")
	switch {
	case function == "start" || function == "stop" || function == "recover" || FieldsOfEvent(function) == nil:
		return "", histories.Process{}
	case function == FinalReads || NamedEvents[function] == nil:
		return function, histories.Nemesis
	}
	return function, histories.Cluster
}
