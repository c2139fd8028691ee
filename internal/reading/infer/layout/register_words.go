package layout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A script that tests a database logs in that database's words: the function is UPDATE in a field called query, the key
// is row_id, and the value is balance. This file finds such fields by their values. It fills only the roles that no
// field has by its name, and only if the values support one choice.

// registerSample is the first operations of a history, by what they do.
type registerSample struct {
	mapping.Mapping
	names         []string
	reads, writes []split.Record
}

// registerFields is what a registerSample shows. Each name may be "".
type registerFields struct {
	written, returned, key string
	// isValueNamed and isKeyNamed are set if a field has that role by its name.
	isValueNamed, isKeyNamed bool
	knowsVerbs               bool
}

// A MergedSample is the first records of all files of one history. A file with only writes cannot show which of its
// fields the reads of another file return. Files with the same function field share one inference.
type MergedSample struct {
	files func() [][]split.Record
	found map[string]registerFields // by the field with the function, and the methods in it
}

// NewMergedSample calls read at most once, and only if a file cannot be understood by itself.
func NewMergedSample(read func() [][]split.Record) *MergedSample {
	return &MergedSample{files: sync.OnceValue(read), found: map[string]registerFields{}}
}

// InferRegisterWords returns what the values show about a file with one record per operation, and notes for the user.
// merged is nil unless the file is merged with others. laterReads is called if the first records are only writes, and
// returns the first reads of the file.
func InferRegisterWords(m mapping.Mapping, raw []split.Record, merged *MergedSample, laterReads func(isRead func(split.Record) bool) []split.Record) (inferred mapping.Mapping, notes []string) {
	operations := split.WithoutOwnEvents(raw)
	if len(operations) == 0 || HasCallsOrRequests(m, operations) {
		return inferred, nil
	}
	names := split.FieldNames(operations)
	function := findFunctionField(m, operations)
	var methods map[string]string
	if function == "" {
		methods = findMethods(m, operations)
		m = mapping.Mapping{Functions: methods}.With(m)
		function = findFunctionField(m, operations)
	}
	if function == "" {
		return inferred, nil
	}
	s := registerSample{Mapping: m}
	s.addOperations(operations, function)
	mayHaveOtherKey := m.BestNameForRole("key", names) == "" && slices.ContainsFunc(names, func(name string) bool { return vocab.IsCalled(name, vocab.OtherKeyNames...) })
	lacksNames := mayHaveOtherKey || m.BestNameForRole("value", names) == ""
	findFields := func(s registerSample) registerFields {
		if len(s.reads) == 0 && lacksNames {
			s.reads = laterReads(func(rec split.Record) bool { return m.RegisterFunctionOf(rec.Get(function)) == "read" })
		}
		return s.findFields(function)
	}
	var found registerFields
	if isOneSided := len(s.reads) == 0 || len(s.writes) == 0; merged != nil && (lacksNames || isOneSided) {
		found = merged.findOnce(m, fmt.Sprint(function, methods), findFields)
	} else {
		found = findFields(s)
	}

	inferred = mapping.Mapping{Fields: map[string]string{}, Functions: methods, KnowsVerbs: found.knowsVerbs}
	if m.BestNameForRole("f", names) == "" {
		inferred.Fields["f"] = function
	}
	if found.written != "" && !found.isValueNamed {
		inferred.Fields["value"] = found.written
		if found.returned != found.written || vocab.IsCalled(found.returned, vocab.Roles["output"]...) {
			inferred.Fields["output"] = found.returned
		}
		notes = append(notes, fmt.Sprintf("the values are in %s, since reads return there what was written; if not, set --field value=NAME", strings.Join(slices.Compact([]string{found.written, found.returned}), " and ")))
	}
	if !found.isKeyNamed && slices.Contains(names, found.key) {
		inferred.Fields["key"] = found.key
		notes = append(notes, fmt.Sprintf("%s is the key, since reads return only values that were written under their own; if not, set --field key=NAME or key=none", found.key))
	}
	return inferred, notes
}

// findOnce calls find with the operations of all files, unless it has done that for the same id.
func (all *MergedSample) findOnce(m mapping.Mapping, id string, find func(registerSample) registerFields) registerFields {
	if _, isKnown := all.found[id]; !isKnown {
		s := registerSample{Mapping: m}
		for _, records := range all.files() {
			operations := split.WithoutOwnEvents(records)
			s.addOperations(operations, findFunctionField(m, operations))
		}
		all.found[id] = find(s)
	}
	return all.found[id]
}

// findFields finds the fields of the value and the key. function is the field with the function.
func (s *registerSample) findFields(function string) (found registerFields) {
	s.names = split.FieldNames(slices.Concat(s.writes, s.reads))
	found.key = s.BestNameForRole("key", s.names)
	found.isKeyNamed = found.key != "" || s.IsRoleGiven("key")
	found.isValueNamed = s.BestNameForRole("value", s.names) != ""
	found.written, found.returned = s.findValueFields(found.key)
	if !found.isKeyNamed {
		found.key = s.findKeyField(found.written, found.returned)
	}
	mayHaveKeyInFunction := found.key == "" && hasSeveralStatements(s.reads, function)
	found.knowsVerbs = len(s.writes) > 0 && s.fitsRegisters(found.written, found.returned) && !mayHaveKeyInFunction
	return found
}

// findMethods returns the functions of names such as kv.Get and kv.Put. It returns nil if they belong to several
// objects, since cache.Get and db.Get may not read the same store.
func findMethods(m mapping.Mapping, operations []split.Record) map[string]string {
	methods := map[string]string{}
	objects := map[string]bool{}
	names := split.FieldNames(operations)
	for _, name := range slices.Concat(m.FindAll("f", names), vocab.FilterNames(names, func(name string) bool { return vocab.IsCalled(name, vocab.OtherFunctionNames...) })) {
		for _, v := range split.ValuesIn(operations, name) {
			word := cell.Word(v)
			end := strings.LastIndexAny(word, "./")
			if function := vocab.RegisterFunction(word[end+1:]); end > 0 && function != "" && !strings.Contains(word, " ") {
				methods[word] = function
				objects[word[:end]] = true
			}
		}
	}
	if len(objects) != 1 {
		return nil
	}
	return methods
}

// findFunctionField returns the field with the function, or "" unless most of its values are functions of registers.
func findFunctionField(m mapping.Mapping, operations []split.Record) string {
	names := split.FieldNames(operations)
	candidates := m.FindAll("f", names)
	if !m.IsRoleGiven("f") && len(candidates) == 0 {
		candidates = vocab.FilterNames(names, func(name string) bool {
			return !m.AssignsRoleTo(name) && !mapping.HasRelation(m.Ignore, name, mapping.Same)
		})
	}
	fitting := vocab.FilterNames(candidates, func(name string) bool {
		values := split.ValuesIn(operations, name)
		others := slices.DeleteFunc(values, cell.Memoized(func(v histories.Value) bool { return m.RegisterFunctionOf(v) == "" }))
		return 2*len(others) > len(operations) || (len(others) > 0 && vocab.IsCalled(name, slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames)...))
	})
	if len(fitting) > 1 {
		fitting = vocab.FilterNames(fitting, func(name string) bool {
			return vocab.IsCalled(name, slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames)...)
		})
	}
	return cmp.Or(fitting...)
}

func (s *registerSample) addOperations(records []split.Record, function string) {
	functionOf := cell.Memoized(s.RegisterFunctionOf)
	for _, rec := range records {
		switch functionOf(rec.Get(function)) {
		case "read":
			s.reads = append(s.reads, rec)
		case "write":
			s.writes = append(s.writes, rec)
		}
	}
}

// hasSeveralStatements reports whether reads differ in the text of their function, which may then hold the key.
func hasSeveralStatements(reads []split.Record, function string) bool {
	statements := slices.DeleteFunc(split.ValuesIn(reads, function), func(v histories.Value) bool { return !strings.Contains(cell.Word(v), " ") })
	return len(slices.Compact(statements)) > 1
}

// fitsRegisters is false if plain values are inserted and reads return lists, as in a set.
func (s *registerSample) fitsRegisters(written, returned string) bool {
	isList := func(v histories.Value) bool { return v.Kind() == histories.ListKind || v.Kind() == histories.SetKind }
	returned = cmp.Or(returned, s.BestNameForRole("output", s.names), written)
	return !slices.ContainsFunc(split.ValuesIn(s.reads, returned), isList) || slices.ContainsFunc(split.ValuesIn(s.writes, written), isList)
}

// mayHoldValues reports whether nothing but its values could give a field a role.
func (s *registerSample) mayHoldValues(name string) bool {
	hasOtherRole := slices.ContainsFunc(mapping.AllRoles(), func(role string) bool {
		return role != "output" && role != "input" && s.BestNameForRole(role, []string{name}) != ""
	})
	isTaken := s.AssignsRoleTo(name) || mapping.HasRelation(s.Ignore, name, mapping.Same)
	hint := lexicon.HintOf(name)
	isAboutOthers := vocab.IsMeasurement(name) || vocab.IsCalled(name, slices.Concat(vocab.OtherKeyNames, vocab.OtherFunctionNames, vocab.HostNames)...) ||
		hint == lexicon.Code || hint == lexicon.Failure || hint == lexicon.Condition
	return !hasOtherRole && !isTaken && (isNamedLikeValue(name) || !(isAboutOthers || lexicon.NamesCircumstance(name)))
}

func isNamedLikeValue(name string) bool {
	words := lexicon.Words(name)
	return len(words) > 0 && slices.Contains(vocab.ValueWords, words[len(words)-1]) && lexicon.HintOf(name) != lexicon.Condition
}

// findValueFields returns the field with what writes wrote, and the field with what reads returned. Both are "" unless
// exactly one pair fits. If a field has the role value, it is returned even if no field of reads fits.
func (s *registerSample) findValueFields(key string) (written, returned string) {
	free := vocab.FilterNames(s.names, func(name string) bool { return name != key && s.mayHoldValues(name) })
	if s.IsRoleGiven("value") || s.BestNameForRole("value", s.names) != "" {
		written = s.BestNameForRole("value", s.names)
		outputs := slices.Concat([]string{written}, s.FindAll("output", s.names), free)
		return written, cmp.Or(vocab.FilterNames(outputs, func(name string) bool { return s.returnsWritten(written, name) })...)
	}
	// A field that is not named like a value might be the key, while the true value is never returned. That would pass
	// a store that loses everything. So such a field counts only if writes have no other that varies.
	inputs := vocab.FilterNames(free, func(name string) bool {
		values := split.ValuesIn(s.writes, name)
		varies := len(slices.Compact(slices.Clone(values))) > 1 || (len(s.writes) == 1 && len(values) == 1)
		isName := lexicon.HintOf(name) == lexicon.Key && !slices.ContainsFunc(values, cell.IsNumber) // as in counter=views
		return varies && !isName && slices.ContainsFunc(values, func(v histories.Value) bool { return cell.IsNumber(v) || !cell.LooksLikeOutcome(v) })
	})
	if len(inputs) > 1 {
		inputs = vocab.FilterNames(inputs, isNamedLikeValue)
	}
	pairs := 0
	for _, input := range inputs {
		for _, output := range free {
			if s.returnsWritten(input, output) {
				written = input
				returned = output
				pairs++
			}
		}
	}
	if pairs != 1 {
		return "", ""
	}
	return written, returned
}

// returnsWritten reports whether at least half of what reads have in one field is what writes have in another.
func (s *registerSample) returnsWritten(input, output string) bool {
	written := map[histories.Value]bool{}
	for _, v := range split.ValuesIn(s.writes, input) {
		written[v] = true
	}
	results := slices.DeleteFunc(split.ValuesIn(s.reads, output), func(v histories.Value) bool { return !cell.IsFilled(v) })
	all := len(results)
	matching := len(slices.DeleteFunc(results, func(v histories.Value) bool { return !written[v] }))
	return matching > 0 && 2*matching >= all
}

// findKeyField returns a field with a name such as id, if every operation has it and no read returned a value that
// was written only under another id. That rules out the id of a request.
func (s *registerSample) findKeyField(written, returned string) string {
	for _, usual := range vocab.OtherKeyNames {
		for _, name := range s.names {
			if vocab.Fold(name) != usual {
				continue
			}
			isFree := !s.AssignsRoleTo(name) && !mapping.HasRelation(s.Ignore, name, mapping.Same)
			isEverywhere := len(split.ValuesIn(s.writes, name)) == len(s.writes) && len(split.ValuesIn(s.reads, name)) == len(s.reads)
			if isFree && isEverywhere && s.keepsValuesApart(name, written, returned) {
				return name
			}
		}
	}
	return ""
}

func (s *registerSample) keepsValuesApart(key, written, returned string) bool {
	isWritten := map[histories.Value]bool{}
	isWrittenTo := map[[2]histories.Value]bool{}
	for _, write := range s.writes {
		isWritten[write.Get(written)] = true
		isWrittenTo[[2]histories.Value{write.Get(key), write.Get(written)}] = true
	}
	witnesses := 0
	for _, read := range s.reads {
		result := read.Get(returned)
		switch {
		case !cell.IsFilled(result) || !isWritten[result]:
		case !isWrittenTo[[2]histories.Value{read.Get(key), result}]:
			return false
		default:
			witnesses++
		}
	}
	return witnesses > 0
}

// HasCallsOrRequests reports whether some records are events with invokes, or keep their requests in objects.
func HasCallsOrRequests(m mapping.Mapping, records []split.Record) bool {
	for _, name := range FieldsWithCalls(m, records) {
		// In the log of a lock or a queue, "start" may be a line about the process or a job, and "request" one about waiting.
		isOfLockOrQueue := func(v histories.Value) bool {
			return vocab.LockEvents[vocab.FoldLockWord(cell.Word(v))] == vocab.TakesLead || (m.MeaningOf(v) == 0 && vocab.StageOf(cell.Word(v)) == vocab.Sent)
		}
		if !split.HasValue(records, name, cell.Memoized(isOfLockOrQueue)) {
			return true
		}
	}
	names := split.FieldNames(records)
	requests := slices.Concat(m.FindAll("input", names), m.FindAll("f", names))
	return slices.ContainsFunc(requests, func(name string) bool { return split.HasValue(records, name, cell.IsMap) })
}

// FieldsWithCalls returns the fields in which some records have a word for a call, the best first. A field without a usual
// name counts if about half of the records do.
func FieldsWithCalls(m mapping.Mapping, records []split.Record) []string {
	calls := map[string]int{}
	var meanings cell.Memo[histories.Value, vocab.Meaning]
	for _, rec := range records {
		for i := range rec.Fields {
			f := &rec.Fields[i]
			text, _ := f.Value.Name()
			mayBeWord := (text != "" && !vocab.IsPlainValue(text)) || len(m.Words) > 0
			if mayBeWord && meanings.Get(f.Value, m.MeaningOf) == vocab.Called {
				calls[f.Name]++
			}
		}
	}
	if len(calls) == 0 {
		return nil
	}
	names := split.FieldNames(records)
	usual := m.FindAll("type", names)
	candidates := usual
	if !m.IsRoleGiven("type") {
		candidates = slices.Concat(usual, vocab.FilterNames(names, func(name string) bool { return !m.AssignsRoleTo(name) }))
	}
	return vocab.FilterNames(candidates, func(name string) bool {
		areHalf := 4*calls[name] > len(records) && 4*calls[name] < 3*len(records)
		return calls[name] > 0 && (areHalf || slices.Contains(usual, name))
	})
}
