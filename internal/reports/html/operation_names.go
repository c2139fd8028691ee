package html

import (
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// maxDeed is the maximum length of what an operation did, in characters.
const maxDeed = 3 * maxText

// operationNames has the words for operations that the script shows. They are the words of the proofs.
type operationNames struct {
	// Deeds and Files are indexed by the columns deed and file.
	Deeds []string `json:"deeds"`
	Files []string `json:"files"`
	// Clients has names such as "client 3" or "Thread-1", and is indexed by the column process. A client of a log has
	// one entry, although the history gives it a new number after each unknown outcome.
	Clients []string `json:"clients"`
	// HasMessages says of each key whether its values are messages, and its versions offsets.
	HasMessages []bool `json:"hasMessages"`
}

// deedKey has all that decides how an operation is worded.
type deedKey struct {
	f                histories.Func
	outcome          histories.Outcome
	key              int32
	argument, result histories.Datum
	function, label  string
}

// nameOperations adds the columns that say what each operation did, and where it stands in the user's log.
func (p *picture) nameOperations(c *columns, keys []string) operationNames {
	var names operationNames
	names.HasMessages = xslices.ConvertAll(keys, func(key string) bool { return naming.HasMessages(p.in.Verdict, key) })
	deeds := make([]int32, len(p.chosen))
	files := make([]int32, len(p.chosen))
	lines := make([]int32, len(p.chosen))
	clients := make([]int32, len(p.chosen))
	knownClients := map[string]int32{}
	knownDeeds := map[deedKey]int32{}
	knownFiles := map[string]int32{}
	for n, i := range p.chosen {
		op := &p.h.Operations[i]
		origin := p.h.OriginOf(op)
		key := deedKey{op.F, op.Outcome, op.Key, op.Argument, op.Result, origin.Function, origin.Label}
		deeds[n] = intern(knownDeeds, key, &names.Deeds, func() string { return p.deed(i) })
		files[n] = intern(knownFiles, origin.File, &names.Files, func() string { return fileLabel(origin.File) })
		lines[n] = int32(origin.Line)
		client := p.h.DescribeClient(op.Process)
		clients[n] = intern(knownClients, client, &names.Clients, func() string { return client })
	}
	shortenLong(names.Deeds)
	add(c, "process", clients)
	add(c, "deed", deeds)
	add(c, "file", files)
	add(c, "line", lines)
	return names
}

// shortenLong replaces the deeds that are too long by labels that keep their differences.
func shortenLong(deeds []string) {
	isShort := func(deed string) bool { return len(deed) <= maxDeed }
	labels := shorten.Among(slices.DeleteFunc(slices.Clone(deeds), isShort), maxDeed)
	for i, deed := range deeds {
		if !isShort(deed) {
			deeds[i] = labels.Of(deed)
		}
	}
}

// intern returns the index of a key's text in texts. It appends the text if the key is new.
func intern[Key comparable](known map[Key]int32, key Key, texts *[]string, text func() string) int32 {
	index, isKnown := known[key]
	if !isKnown {
		index = int32(len(*texts))
		known[key] = index
		*texts = append(*texts, text())
	}
	return index
}

// deed returns what an operation did, such as "read k → 2".
func (p *picture) deed(operation int32) string {
	op := naming.Operation(p.in.Verdict, checker.Describe(p.h, operation))
	return reports.Deed(&op, " → ", histories.Value.Display, nil)
}

func fileLabel(path string) string {
	if path == "" {
		return ""
	}
	return filepath.Base(path)
}
