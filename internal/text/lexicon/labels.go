package lexicon

import "slices"

var (
	machineWords = newVocabulary(`server host hostname node replica leader endpoint addr address port peer member target`)
	settingWords = newVocabulary(`pod container region zone az rack env shard partition client thread worker session conn connection trace span request req txn tx`)
)

// subjectOf returns the word that says what a name is about: trace in parent_trace_id.
func subjectOf(words []string) string {
	if len(words) == 0 {
		return ""
	}
	last := words[len(words)-1]
	if len(words) > 1 && (last == "id" || last == "name") {
		return words[len(words)-2]
	}
	return last
}

// SubjectOf returns the word that says what a name is about, in lower case.
func SubjectOf(name string) string { return subjectOf(Words(name)) }

// NamesMachine reports whether a name suggests a server.
func NamesMachine(name string) bool { return machineWords.matchesAny(Words(name)) }

// NamesCircumstance reports whether a name suggests where, when or on what an operation ran, and
// nothing about what it did. A name such as "count" is excluded, because it may hold the number of
// rows that the operation changed.
func NamesCircumstance(name string) bool {
	words := Words(name)
	subject := subjectOf(words)
	isAboutEffect := slices.ContainsFunc([]vocabulary{failureWords, codeWords, successWords, conditionWords, resultWords}, func(v vocabulary) bool { return v.matchesAny(words) })
	return !isAboutEffect && subject != "count" && (machineWords[subject] || settingWords[subject] || measureWords[subject] || keyWords[subject])
}
