package convert

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// This file lists the events that are no operations, and the additional fields that checks read in them.

// eventFields has the form that each field must have to take effect.
type eventFields map[string]valueForm

type valueForm struct {
	name string
	fits func(histories.Value) bool
}

var (
	flagForm    = valueForm{"true or false", cell.IsBool}
	integerForm = valueForm{"an integer", histories.Value.IsWholeNumber}
	textForm    = valueForm{"text", func(v histories.Value) bool { _, ok := v.Name(); return ok }}
	listForm    = valueForm{"a list", func(v histories.Value) bool { _, ok := v.Elements(); return ok }}
	freeForm    = valueForm{"a value", func(histories.Value) bool { return true }}

	faultFields = eventFields{
		"what": textForm, "traits": listForm, "deposes": flagForm, "no-effect": textForm, "leaked": flagForm, "disks": freeForm,
		"cut-from": textForm, "shuts-down": flagForm,
	}
	roleFields = eventFields{epochField: integerForm, earliestField: integerForm, shardField: freeForm, lateField: integerForm, "exited": flagForm}

	namedEvents = map[string]eventFields{
		"leads":           roleFields,
		"claims":          roleFields,
		"resigns":         roleFields,
		"works":           {"token": integerForm, earliestField: integerForm, lateField: integerForm},
		lexicon.FoundDown: {},
		membersEvent:      {"role": textForm, lexicon.Polled: flagForm},
		"leader-only":     {"writes": flagForm},
		guaranteesEvent:   {},
		"ordered-per-key": {},
		"store-has":       {"except": listForm},
		FinalReads:        {"settled": flagForm, lexicon.Again: flagForm, "expired": flagForm, finalMark.Name: flagForm},
	}
)

const (
	membersEvent    = "members"
	guaranteesEvent = "guarantees"
	epochField      = "epoch"
)

// otherNames has what people call events and their fields instead, folded.
var otherNames = map[string][]string{
	"leads":    {"elected", "election", "leader", "newleader", "leaderchange", "leaderelected", "becameleader", "promoted", "primary"},
	"resigns":  {"stepdown", "stepsdown", "steppeddown", "demoted", "resigned"},
	epochField: {"term", "generation", "ballot", "view", "leaderepoch", "version"},
	shardField: {"partition", "range", "group"},
}

// fieldsOfEvent returns nil if no check reads events with this function.
func fieldsOfEvent(function string) eventFields {
	if name, _ := lexicon.FaultMoment(function); name != "" || lexicon.HealsAny(function) {
		return faultFields
	}
	return namedEvents[function]
}

// reportsRole reports whether an event says who acts as leader.
func reportsRole(function string) bool {
	_, isDated := namedEvents[function][earliestField]
	return isDated
}

// likelyEvent returns the event that an unknown function may stand for, or "".
func likelyEvent(function string) string {
	if hyphenated := strings.Join(lexicon.Words(function), "-"); fieldsOfEvent(hyphenated) != nil {
		return hyphenated
	}
	if verb, name, ok := strings.Cut(function, "-"); ok {
		if meant := suggest.Closest(verb, []string{"start", "stop"}); meant != "" && name != "" {
			return meant + "-" + name
		}
	}
	return cmp.Or(likelyName(function, namedEvents), suggest.Closest(function, []string{"kill", "restart", "pause", "resume", "heal"}))
}

// likelyName returns the key that a name may stand for, or "".
func likelyName[V any](name string, known map[string]V) string {
	names := slices.Sorted(maps.Keys(known))
	for _, meant := range names {
		if slices.Contains(otherNames[meant], vocab.Fold(name)) {
			return meant
		}
	}
	return suggest.Closest(name, names)
}
