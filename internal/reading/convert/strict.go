package convert

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// refuseUnexplained returns an error if a reading rests on a guess, or if the files have parts that no check reads. The
// error has a mapping that would explain them.
func (in *input) refuseUnexplained(r *reading) error {
	open := describeGuesses(r.account.Guessed)
	if !r.isDirect && !r.isJepsen() {
		for _, name := range r.unusedFields() {
			open = append(open, "the field "+name)
		}
	}
	name := in.sources[0].Name
	if len(open) > 0 {
		file, err := in.mappingFile(r)
		const format = "strict input needs a mapping for %s; correct the guesses in this one, and give it with --mapping (--save-mapping FILE writes it):\n\n%s"
		message := fmt.Sprintf(format, vocab.ListFirstNames(open), bytes.TrimSpace(file))
		return cmp.Or(err, error(&histories.InputError{File: name, Message: message, Code: histories.CodeDoubtful}))
	}
	if questions := r.askAboutIdleParts(); len(questions) > 0 {
		return r.screen(questions).Ask("strict input refuses what no check reads; correct the file, or explain it with a flag or a mapping", untried(questions))
	}
	return nil
}

// describeGuesses names what each entry of a mapping is about.
func describeGuesses(guessed mapping.Mapping) (names []string) {
	for _, field := range xslices.ValuesByKey(guessed.Fields) {
		names = append(names, "the field "+field)
	}
	for _, word := range slices.Concat(slices.Sorted(maps.Keys(guessed.Words)), slices.Sorted(maps.Keys(guessed.Functions))) {
		names = append(names, "the word "+word)
	}
	for _, function := range slices.Sorted(maps.Keys(guessed.Returns)) {
		names = append(names, "what "+function+" returns")
	}
	if guessed.TimeUnit+guessed.DurationUnit != "" {
		names = append(names, "the unit of the times")
	}
	return names
}
