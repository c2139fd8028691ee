package main

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const moduleRoot = "../../../../"

const fileHeader = `package p
import ("testing"; "` + modulePath + "/" + needsPackage + `")
var _ needs.Need
`

// enterModule changes to a new module with the package needs and some other files.
func enterModule(t *testing.T, files map[string]string) {
	t.Helper()
	source, err := os.ReadFile(moduleRoot + needsPackage + "/needs.go")
	if err != nil {
		t.Fatal(err)
	}
	tree := fstest.MapFS{
		"go.mod":                   {Data: []byte("module " + modulePath + "\ngo 1.26\n")},
		needsPackage + "/needs.go": {Data: source},
	}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", tree); err != nil {
		t.Fatal(err)
	}
}

func TestATestWithoutATierIsNamed(t *testing.T) {
	const plain = fileHeader + "func TestX(t *testing.T) {}"
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"a plain test":     {map[string]string{"p/x_test.go": plain}, ""},
		"a tool":           {map[string]string{"p/x_test.go": fileHeader + "func TestX(t *testing.T) { needs.Declare(t, needs.Caller) }"}, ""},
		"a build tag":      {map[string]string{"p/x_test.go": "//go:build rare\n\n" + plain}, "p/x_test.go: no tier runs TestX"},
		"another platform": {map[string]string{"p/x_windows_test.go": plain}, "no tier runs TestX"},
		"another module":   {map[string]string{"m/go.mod": "module m", "m/p/x_test.go": plain}, "no tier runs TestX"},
		"needs in helpers": {map[string]string{
			"h/h.go":      fileHeader + "func Open(t *testing.T) { needs.Declare(t, needs.Browser) }",
			"p/y_test.go": fileHeader + "func (c cluster) start(t *testing.T) { needs.Declare(t, needs.Kafka) }",
			"p/x_test.go": `package p; import "` + modulePath + `/h"; func TestX(t *testing.T) { h.Open(t); t.Run("", c.start) }`,
		}, "none provides [Browser Kafka] together"},
	} {
		t.Run(name, func(t *testing.T) {
			enterModule(t, c.files)
			tests, err := findTests(os.DirFS("."))
			if err != nil || len(tests) != 1 {
				t.Fatalf("found %v, %v, want one test", tests, err)
			}
			expectError(t, errIfTestHasNoTier(tests, steps), c.want)
		})
	}
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
		t.Errorf("got the error %v, want %q", err, want)
	}
}

func TestStepsRunTheirTestsAndFailIfOneCannotRun(t *testing.T) {
	needs.Declare(t, needs.Slow)
	twoTiers := []step{
		{testTier, "quick", "", "", &suite{groups: in(quickTests), maySkip: true}},
		{ciTier, "servers", "", "", &suite{groups: in(serverTests)}},
		{longTier, "install", "", "false", nil},
	}
	const withSubtest = `t.Run("a", func(t *testing.T) { needs.Declare(t, needs.Servers) })`
	for name, c := range map[string]struct {
		body, tiers, only string
		strict            bool
		says, fails       string
	}{
		"a subtest is left out":   {body: withSubtest, says: "1  needs Servers\n1 passed, 0 failed, 1 skipped"},
		"a later step runs it":    {body: withSubtest, tiers: "test ci", says: "2 passed, 0 failed, 0 skipped"},
		"a failure":               {body: `t.Error("it broke")`, says: "it broke", fails: "quick: exit status 1"},
		"a crash":                 {body: `go panic("it crashed"); select {}`, says: "it crashed", fails: "quick: exit status 1"},
		"a mistake in the source": {body: `missing()`, says: "undefined: missing", fails: "quick: exit status 1"},
		"a missing program":       {body: `t.Skip("no jq")`, says: "no jq\n0 passed, 0 failed, 1 skipped"},
		"the same in CI":          {body: `t.Skip("no jq")`, strict: true, fails: "no jq"},
		"a missing server":        {body: `needs.Declare(t, needs.Servers); t.Skip("no Redis")`, tiers: "ci", fails: "no Redis"},
		"a missing corpus":        {body: `needs.Declare(t, needs.Corpus)`, strict: true, says: "1  needs Corpus"},
		"a hidden need":           {body: `f := needs.Declare; f(t, needs.Servers)`, fails: "no tier runs TestX"},
		"a step without tests":    {tiers: "ci", says: "FAILED", fails: "servers: the step finds none of its tests"},
		"a failing script":        {tiers: "long", says: "FAILED", fails: "install: false"},
		"a misspelled test":       {only: "TestY", fails: "no test in test matches"},
		"a misspelled part":       {tiers: "server", fails: "ci: servers"},
	} {
		t.Run(name, func(t *testing.T) {
			enterModule(t, map[string]string{"x_test.go": fileHeader + "func TestX(t *testing.T) {" + c.body + "}"})
			var out strings.Builder
			o := options{strict: c.strict, only: *regexp.MustCompile(c.only)}
			expectError(t, run(twoTiers, strings.Fields(cmp.Or(c.tiers, testTier)), o, &out), c.fails)
			if !strings.Contains(out.String(), c.says) {
				t.Errorf("want %q in:\n%s", c.says, &out)
			}
		})
	}
}

func TestTheWorkflowRunsEveryPartOfTheLongTier(t *testing.T) {
	var parts []string
	for _, s := range steps {
		if s.tier == longTier {
			parts = append(parts, s.part)
		}
	}
	want := "part: [" + strings.Join(slices.Compact(parts), ", ") + "]"
	if workflow, err := os.ReadFile(moduleRoot + ".github/workflows/long.yml"); !strings.Contains(string(workflow), want) {
		t.Errorf("long.yml lacks %q (%v)", want, err)
	}
}
