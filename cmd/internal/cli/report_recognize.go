package cli

import (
	"io"
	"os"
	"regexp"
	"slices"
)

// This file recognizes the reports of stalemate by their content.

// matcher compiles a pattern only when it is used, which few commands do.
func matcher(pattern string) func(text []byte) bool {
	return func(text []byte) bool { return regexp.MustCompile(pattern).Match(text) }
}

// These match only what stalemate writes, so they may decide to replace a file that nobody named.
var (
	isOurVerdict = matcher(`^\{\s*"format": \d+,\s*("verdict": "|"final": \{\s*"answer": ")`)
	isOurPage    = matcher(`(?s)^<!doctype html>\n.*(<title>stalemate[: ]|<dt>report by stalemate</dt>)`)
	isOurJUnit   = matcher(`^<\?xml [^>]*>\s*<testsuites name="stalemate[" ]`)
	isOurSARIF   = matcher(`^\{\s*"\$schema": "[^"]*sarif[^{]*\{\s*"tool": \{\s*"driver": \{\s*"name": "stalemate"`)
	isOurPicture = matcher(`^<svg xmlns="[^"]*" viewBox="0 0 [^>]* role="img" font-family="Helvetica, Arial, sans-serif">\n<title>`)
)

var (
	hasMarkdownHeadline = matcher(`^## (PASS|FAIL|UNDECIDED|ERROR|stalemate)[:, ]`)
	isMarkdownOverview  = matcher(`^## stalemate[: ]`)
	hasMarkdownEnding   = matcher(`\n(To check (it|them) again: <code>stalemate |\d+ \w+ of this summary are left out|Written by stalemate\.\n\n</details>).*\s*$`)
)

// isOurMarkdown also looks at the end of a report on one result, because people add their own notes there.
func isOurMarkdown(text []byte) bool {
	if isMarkdownOverview(text) {
		return true
	}
	return hasMarkdownHeadline(text) && hasMarkdownEnding(text)
}

// Other programs' files may match these too. beginsLikeOtherJSON is for the JSON reports of diff, and of checking Kafka's logs.
var (
	beginsLikePage      = matcher(`^<!doctype html>\n<html lang="en">\n`)
	beginsLikeOtherJSON = matcher(`^\{\n  "(verdict|trend)": "`)
)

// beginsLikeReport reports whether a text seems to be a report of any command. That is enough to tell it from
// an input, if the user has named the file as an output.
func beginsLikeReport(head []byte) bool {
	tests := []func([]byte) bool{
		beginsLikePage, beginsLikeOtherJSON, hasMarkdownHeadline, isOurVerdict, isOurJUnit, isOurSARIF, isOurPicture,
	}
	return slices.ContainsFunc(tests, func(accepts func([]byte) bool) bool { return accepts(head) })
}

// readHead returns the beginning of a regular file, and otherwise nil. Reading from a pipe would consume it.
func readHead(path string) []byte {
	const maxBytes = 64 << 10
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	head, _ := io.ReadAll(io.LimitReader(file, maxBytes)) // a part is as good
	return head
}
