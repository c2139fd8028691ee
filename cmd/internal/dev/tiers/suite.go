package main

import (
	"cmp"
	"errors"
	"fmt"
	"go/build"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

const corpusDir = "../shared/corpus"

// A suite is one call of go test, for the tests of some groups.
type suite struct {
	groups  []*group
	module  string // the folder of a module other than the main one
	dir     string // limits the suite to one package
	tag     string // a build tag
	scale   int    // the percentage of random cases, unless the environment sets it
	wrapper string // precedes the go command in the shell
	flags   string
	// maySkip lets tests skip themselves for what the machine lacks, unless -strict is given.
	maySkip bool
}

// selectTests returns the tests that the suite has on this machine.
func (s suite) selectTests(tests []test, o options) []test {
	return slices.DeleteFunc(slices.Clone(tests), func(t test) bool {
		isInGroup := slices.ContainsFunc(s.groups, func(g *group) bool { return g.includes(t) })
		return !isInGroup || !o.only.MatchString(t.String()) || !s.covers(t, build.Default)
	})
}

// arguments returns the packages and the flag with which go test runs the selected tests.
func (s suite) arguments(selected, all []test) []string {
	isSelected := map[string]bool{}
	counts := map[string]int{}
	for _, t := range selected {
		isSelected[t.name] = true
		counts[t.dir]++
	}
	// Packages with many tests start first, so that no processor is idle while they end.
	dirs := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	var args []string
	for _, dir := range dirs {
		args = append(args, "./"+strings.TrimLeft(strings.TrimPrefix(dir, s.module), "./"))
	}
	// Linux limits an argument to 128 kB, so this lists the other tests if they are fewer.
	isOther := map[string]bool{}
	for _, t := range all {
		if counts[t.dir] > 0 && !isSelected[t.name] {
			isOther[t.name] = true
		}
	}
	pattern := func(names map[string]bool) string {
		return "^(" + strings.Join(slices.Sorted(maps.Keys(names)), "|") + ")$"
	}
	if len(isOther) < len(isSelected) {
		return append(args, "-skip", pattern(isOther))
	}
	return append(args, "-run", pattern(isSelected))
}

func (s suite) environment() []string {
	var provided []needs.Need
	for _, g := range s.groups {
		provided = append(provided, g.provides...)
	}
	if _, err := os.Stat(corpusDir); err != nil {
		provided = slices.DeleteFunc(provided, func(need needs.Need) bool { return need == needs.Corpus })
	}
	percent := cmp.Or(os.Getenv(scale.Variable), strconv.Itoa(cmp.Or(s.scale, ciScale)))
	// Distributions keep PgBouncer out of the path of users.
	return append(os.Environ(), "PATH="+os.Getenv("PATH")+":/usr/sbin", needs.Setting(provided...), scale.Variable+"="+percent)
}

// run runs the selected tests, adds their outcomes to r, and keeps the events of go test in a file.
func (s suite) run(selected []test, o options, r *results, eventFile string) error {
	events, err := os.Create(eventFile)
	if err != nil {
		return err
	}
	defer events.Close()
	script := fmt.Sprintf(`%s "${GO:-go}" test -C %s -json -vet=off -count 1 -timeout 20m -tags=%s "$@" %s`, s.wrapper, path.Clean(s.module), s.tag, s.flags)
	command := shell(script, s.arguments(selected, r.tests)...)
	command.Env = s.environment()
	output, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	return errors.Join(r.read(output, events, s.maySkip && !o.strict), command.Wait())
}
