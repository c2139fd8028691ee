package formats

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// A script that tests a database logs in that database's words: the function is UPDATE in a field called query, the key
// is row_id, and the value is balance. This file finds such fields by their values. It fills only the roles that no
// field has by its name, and only if the values support one choice.

var (
	otherFunctionNames = strings.Fields("query event statement stmt sql verb kind type eventtype querytype httpmethod requesttype opname api msg message")
	otherKeyNames      = strings.Fields(`rowid row rowkey pk primarykey id docid documentid recordid objectid itemid entityid account accountid acct
		userid item object entity document doc resource uri url name keyid`)
	valueWords = strings.Fields("value val balance amount data payload body content contents result counter")

	// verbs has the functions of registers for the folded words of databases and HTTP.
	verbs = func() map[string]string {
		all := map[string]string{}
		for function, words := range map[string]string{
			"read":   "select hget getdata getitem getobject find findone fetch load lookup query",
			"write":  "insert update upsert replace hset setdata setex putitem putobject post patch insertone updateone replaceone save store",
			"delete": "remove hdel unlink deleteitem deleteobject deleteone",
		} {
			for word := range strings.FieldsSeq(words) {
				all[word] = function
			}
		}
		return all
	}()
)

// registerFunction returns read, write, cas or delete for a word such as HGET or a statement such as "SELECT v FROM t",
// and otherwise "".
func registerFunction(text string) string {
	verb, _, _ := strings.Cut(strings.TrimSpace(text), " ")
	for _, word := range []string{foldName(text), foldName(verb)} {
		if function := cmp.Or(verbs[word], synonymOf(word)); slices.Contains([]string{"read", "write", "cas", "delete"}, function) {
			return function
		}
	}
	return ""
}

// registerSample is the first operations of a history, by what they do.
type registerSample struct {
	Mapping
	names         []string
	reads, writes []record
}

// inferRegisterWords sets f.inferred for a file with one record per operation.
func (f *file) inferRegisterWords() {
	operations := slices.DeleteFunc(slices.Clone(f.raw), isOwnEvent)
	if f.isTranslated || f.KeepsFunctions || len(operations) == 0 || hasCallsOrRequests(f.Mapping, operations) {
		return
	}
	names := fieldNames(operations)
	function := f.findFunctionField(operations)
	if function == "" {
		return
	}
	s := registerSample{Mapping: f.Mapping}
	s.addOperations(operations, function)
	for i, other := range f.input.samples {
		if i != f.number {
			s.addOperations(other, f.findFunctionField(other))
		}
	}
	mayHaveOtherKey := f.bestNameForRole("key", names) == "" && slices.ContainsFunc(names, func(name string) bool { return isCalled(name, otherKeyNames...) })
	if len(s.reads) == 0 && len(f.raw) == sampleSize && (mayHaveOtherKey || f.bestNameForRole("value", names) == "") {
		s.reads = f.sampleLaterReads(function)
	}
	s.names = fieldNames(slices.Concat(s.writes, s.reads))
	f.inferred = Mapping{Fields: map[string]string{}}
	if f.bestNameForRole("f", names) == "" {
		f.inferred.Fields["f"] = function
	}
	key := s.bestNameForRole("key", s.names)
	written, returned := s.findValueFields(key)
	if written != "" && s.bestNameForRole("value", s.names) == "" {
		f.inferred.Fields["value"] = written
		if returned != written || isCalled(returned, roles["output"]...) {
			f.inferred.Fields["output"] = returned
		}
		f.addNote("the values are in %s, since reads return there what was written; if not, set --field value=NAME", strings.Join(slices.Compact([]string{written, returned}), " and "))
	}
	if _, given := f.Fields["key"]; key == "" && !given {
		key = s.findKeyField(written, returned)
		if slices.Contains(names, key) {
			f.inferred.Fields["key"] = key
			f.addNote("%s is the key, since reads return only values that were written under their own; if not, set --field key=NAME or key=none", key)
		}
	}
	f.inferred.knowsVerbs = len(s.writes) > 0 && s.fitsRegisters(written, returned) && (key != "" || !hasSeveralStatements(s.reads, function))
}

// findFunctionField returns the field with the function, or "" unless most of its values are functions of registers.
func (f *file) findFunctionField(operations []record) string {
	names := fieldNames(operations)
	candidates := f.findAll("f", names)
	if _, given := f.Fields["f"]; !given && len(candidates) == 0 {
		candidates = filterNames(names, func(name string) bool { return !f.assignsRoleTo(name) && !hasRelation(f.Ignore, name, same) })
	}
	fitting := filterNames(candidates, func(name string) bool {
		values := valuesIn(operations, name)
		others := slices.DeleteFunc(values, func(v histories.Value) bool { return f.registerFunctionOf(v) == "" })
		return 2*len(others) > len(operations) || (len(others) > 0 && isCalled(name, slices.Concat(roles["f"], otherFunctionNames)...))
	})
	if len(fitting) > 1 {
		fitting = filterNames(fitting, func(name string) bool { return isCalled(name, slices.Concat(roles["f"], otherFunctionNames)...) })
	}
	return cmp.Or(fitting...)
}

func (m Mapping) registerFunctionOf(v histories.Value) string {
	name, _ := v.Name()
	return registerFunction(cmp.Or(m.Functions[wordOf(v)], name))
}

func (s *registerSample) addOperations(records []record, function string) {
	for _, rec := range records {
		switch s.registerFunctionOf(rec.get(function)) {
		case "read":
			s.reads = append(s.reads, rec)
		case "write":
			s.writes = append(s.writes, rec)
		}
	}
}

// hasSeveralStatements reports whether reads differ in the text of their function, which may then hold the key.
func hasSeveralStatements(reads []record, function string) bool {
	statements := slices.DeleteFunc(valuesIn(reads, function), func(v histories.Value) bool { return !strings.Contains(wordOf(v), " ") })
	return len(slices.Compact(statements)) > 1
}

// fitsRegisters is false if plain values are inserted and reads return lists, as in a set.
func (s *registerSample) fitsRegisters(written, returned string) bool {
	isList := func(v histories.Value) bool { return v.Kind() == histories.ListKind || v.Kind() == histories.SetKind }
	returned = cmp.Or(returned, s.bestNameForRole("output", s.names), written)
	return !slices.ContainsFunc(valuesIn(s.reads, returned), isList) || slices.ContainsFunc(valuesIn(s.writes, written), isList)
}

// mayHoldValues reports whether nothing but its values could give a field a role.
func (s *registerSample) mayHoldValues(name string) bool {
	hasOtherRole := slices.ContainsFunc(Roles(), func(role string) bool {
		return role != "output" && role != "input" && s.bestNameForRole(role, []string{name}) != ""
	})
	isTaken := s.assignsRoleTo(name) || hasRelation(s.Ignore, name, same)
	hint := lexicon.HintOf(name)
	isAboutOthers := isMeasurement(name) || isCalled(name, slices.Concat(otherKeyNames, otherFunctionNames, hostNames)...) ||
		hint == lexicon.Code || hint == lexicon.Failure || hint == lexicon.Condition
	return !hasOtherRole && !isTaken && (isNamedLikeValue(name) || !(isAboutOthers || lexicon.NamesCircumstance(name)))
}

func isNamedLikeValue(name string) bool {
	words := lexicon.Words(name)
	return len(words) > 0 && slices.Contains(valueWords, words[len(words)-1]) && lexicon.HintOf(name) != lexicon.Condition
}

// findValueFields returns the field with what writes wrote, and the field with what reads returned. Both are "" unless
// exactly one pair fits. If a field has the role value, it is returned even if no field of reads fits.
func (s *registerSample) findValueFields(key string) (written, returned string) {
	free := filterNames(s.names, func(name string) bool { return name != key && s.mayHoldValues(name) })
	if _, given := s.Fields["value"]; given || s.bestNameForRole("value", s.names) != "" {
		written = s.bestNameForRole("value", s.names)
		outputs := slices.Concat([]string{written}, s.findAll("output", s.names), free)
		return written, cmp.Or(filterNames(outputs, func(name string) bool { return s.returnsWritten(written, name) })...)
	}
	// A field that is not named like a value might be the key, while the true value is never returned. That would pass
	// a store that loses everything. So such a field counts only if writes have no other that varies.
	inputs := filterNames(free, func(name string) bool {
		values := valuesIn(s.writes, name)
		varies := len(slices.Compact(slices.Clone(values))) > 1 || (len(s.writes) == 1 && len(values) == 1)
		return varies && slices.ContainsFunc(values, func(v histories.Value) bool { return isNumber(v) || !looksLikeOutcome(v) })
	})
	if len(inputs) > 1 {
		inputs = filterNames(inputs, isNamedLikeValue)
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
	for _, v := range valuesIn(s.writes, input) {
		written[v] = true
	}
	results := slices.DeleteFunc(valuesIn(s.reads, output), func(v histories.Value) bool { return !isFilled(v) })
	all := len(results)
	matching := len(slices.DeleteFunc(results, func(v histories.Value) bool { return !written[v] }))
	return matching > 0 && 2*matching >= all
}

// findKeyField returns a field with a name such as id, if every operation has it and no read returned a value that
// was written only under another id. That rules out the id of a request.
func (s *registerSample) findKeyField(written, returned string) string {
	for _, usual := range otherKeyNames {
		for _, name := range s.names {
			isFree := !s.assignsRoleTo(name) && !hasRelation(s.Ignore, name, same)
			isEverywhere := len(valuesIn(s.writes, name)) == len(s.writes) && len(valuesIn(s.reads, name)) == len(s.reads)
			if foldName(name) == usual && isFree && isEverywhere && s.keepsValuesApart(name, written, returned) {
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
		isWritten[write.get(written)] = true
		isWrittenTo[[2]histories.Value{write.get(key), write.get(written)}] = true
	}
	witnesses := 0
	for _, read := range s.reads {
		result := read.get(returned)
		switch {
		case !isFilled(result) || !isWritten[result]:
		case !isWrittenTo[[2]histories.Value{read.get(key), result}]:
			return false
		default:
			witnesses++
		}
	}
	return witnesses > 0
}

// sampleSources reads the first records of each of several sources. A file with only writes cannot show which of its
// fields the reads of another file return.
func (in *input) sampleSources(o Options) {
	if len(in.sources) < 2 || in.samples != nil {
		return
	}
	for i := range in.sources {
		in.samples = append(in.samples, in.sampleSource(o, i, func(record) bool { return true }))
	}
}

// sampleSource returns the first records of a source that isWanted accepts.
func (in *input) sampleSource(o Options, number int, isWanted func(record) bool) []record {
	f := &file{reading: in.newReading(o), samples: isWanted}
	_ = in.sources[number].withText(func(t text) error { return f.readRecords(t, f) }) // the real reading reports errors
	return f.raw
}

// sampleLaterReads returns the first reads of a file that begins with many writes, if it can be read again.
func (f *file) sampleLaterReads(function string) []record {
	if f.number >= len(f.input.sources) || f.input.sources[f.number].Reopen == nil {
		return nil
	}
	return f.input.sampleSource(f.Options, f.number, func(rec record) bool { return f.registerFunctionOf(rec.get(function)) == "read" })
}

// missingParts is what a file with one record per operation lacks, and the flags that would supply it.
type missingParts struct {
	texts []string
	flags Mapping
}

// findMissingParts examines the first records of a file. It returns nothing for files with events or nested requests.
func (f *file) findMissingParts() (missing missingParts) {
	operations := slices.DeleteFunc(slices.Clone(f.raw), isOwnEvent)
	if f.isTranslated || len(operations) == 0 || hasCallsOrRequests(f.Mapping, operations) {
		return missing
	}
	m := f.layoutMapping()
	names := fieldNames(operations)
	has := func(role string) bool { return m.bestNameForRole(role, names) != "" }
	missing.flags = Mapping{Fields: map[string]string{}, Functions: map[string]string{}}
	function := cmp.Or(m.bestNameForRole("f", names), guessFunctionField(operations, names))
	if !has("f") {
		missing.add("the field with the function", "f", cmp.Or(function, "NAME"))
	}
	hasTime := has("time") || has("call") || has("return")
	switch {
	case (has("call") && has("return")) || (hasTime && has("duration")):
	case hasTime:
		missing.add("the field with the duration, or with a second time", "duration", "NAME")
	default:
		missing.add("the field with the start", "call", "NAME")
		if !has("duration") {
			missing.add("the field with the end", "return", "NAME")
		}
	}
	needsValues := function == ""
	for _, v := range valuesIn(operations, function) {
		marker, _ := markerOf(wordOf(v))
		isUnknown := marker == "" && m.Functions[wordOf(v)] == "" && !functions.Named(m.modelFunction(v)).Known()
		if isUnknown && len(missing.flags.Functions) < maxWords {
			missing.flags.Functions[wordOf(v)] = "FUNCTION"
		}
		needsValues = needsValues || isUnknown || writesItsValue(m.modelFunction(v))
	}
	if needsValues && !has("value") && !has("input") && !has("new") {
		missing.add("the field with the written value", "value", "NAME")
	}
	if unknown := slices.Sorted(maps.Keys(missing.flags.Functions)); len(unknown) > 0 {
		missing.texts = append(missing.texts, "the meaning of "+listFirstNames(unknown)+" (read, write, delete, cas, or none to leave it out)")
	}
	return missing
}

func (p *missingParts) add(text, role, field string) {
	p.texts = append(p.texts, text)
	p.flags.Fields[role] = field
}

// guessFunctionField returns a field with a name such as query, for advice. It returns "" if there is none.
func guessFunctionField(operations []record, names []string) string {
	return cmp.Or(filterNames(names, func(name string) bool {
		values := valuesIn(operations, name)
		return isCalled(name, otherFunctionNames...) && !slices.ContainsFunc(values, looksLikeOutcome) && !slices.ContainsFunc(values, isNumber)
	})...)
}

// describe returns a text that lists the parts, with a command line for some files.
func (p missingParts) describe(given Mapping, sources []Source) string {
	command := "stalemate check"
	for _, s := range sources {
		command += " " + shell.Word(s.Name)
	}
	if len(sources) > 1 {
		command += " --merge"
	}
	return fmt.Sprintf("If each record is one operation, stalemate needs to know:\n  - %s\nReplace the words in capitals, and run:\n  %s %s",
		strings.Join(p.texts, "\n  - "), command, given.With(p.flags).formatFlags())
}

// withMissingParts adds all that a file lacks to an error about one such part, so that one more run can succeed.
func (f *file) withMissingParts(err error) error {
	bad, ok := errors.AsType[*histories.InputError](err)
	if missing := f.findMissingParts(); ok && len(missing.texts) > 1 {
		bad.Message += "\n" + missing.describe(f.Mapping, f.input.sources)
	}
	return err
}

// adviseOnFunctions says how to explain the functions of the files that no built-in model has. It returns "" if there are none.
func (r *reading) adviseOnFunctions(h *histories.History) string {
	flags := Mapping{Functions: map[string]string{}}
	for _, name := range h.Functions {
		if !functions.Named(name).Known() && len(flags.Functions) < maxWords {
			flags.Functions[name] = "FUNCTION"
		}
	}
	if len(flags.Functions) == 0 || r.ownNames {
		return ""
	}
	return "say what each unknown function means, with a function such as read, write or acquire in place of FUNCTION, or none to leave it out: " + flags.formatFlags()
}
