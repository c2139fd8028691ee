package main

import "slices"

// A release is a commit to compare with.
type release struct {
	name string
	// corpusCodesOnly limits the comparison to the exit codes for the corpus. That saves time for older releases.
	// Whatever a later release kept of their other answers is still guarded by the comparison with that release.
	corpusCodesOnly bool
}

// releases has the latest release first. The latest two are compared in full.
var releases = []release{
	{name: "11fbbf38"},
	{name: "37067a0e"},
	{name: "bb4cd254", corpusCodesOnly: true},
	{name: "14a66d66", corpusCodesOnly: true},
	{name: "d1c24cfc", corpusCodesOnly: true},
	{name: "f523b8e7", corpusCodesOnly: true},
	{name: "6310ccad", corpusCodesOnly: true},
	{name: "986379e9", corpusCodesOnly: true},
}

// releaseIndex returns the position of a release in releases, or -1.
func releaseIndex(name string) int {
	return slices.IndexFunc(releases, func(r release) bool { return r.name == name })
}

// releaseNamed returns one of releases. Any other commit is compared in full.
func releaseNamed(name string) release {
	if i := releaseIndex(name); i >= 0 {
		return releases[i]
	}
	return release{name: name}
}

// selectCases returns the cases that are compared with the release.
func (r release) selectCases(cases []testCase) []testCase {
	if !r.corpusCodesOnly {
		return cases
	}
	return slices.DeleteFunc(slices.Clone(cases), func(c testCase) bool { return c.kind != corpusRow })
}
