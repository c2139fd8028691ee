package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestFilesAsPeopleSaveThem(t *testing.T) {
	needs.Declare(t, needs.Slow)
	const folder = "testdata/as-saved"
	cases, err := os.ReadFile(filepath.Join(folder, "cases.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range strings.Split(strings.TrimSpace(string(cases)), "\n")[1:] {
		row := strings.Split(line, "\t")
		c := program(t, strings.Fields(row[0])...)
		c.Dir = folder
		out, said, code := outcome(t, c)
		if strconv.Itoa(code) != row[1] || !strings.Contains(strings.Join(strings.Fields(out+said), " "), row[2]) {
			t.Errorf("%s: exit code %d, want %s and %q:\n%s%s", row[0], code, row[1], row[2], out, said)
		}
	}
}

func TestUsersTextStaysText(t *testing.T) {
	t.Parallel()
	name := strings.Repeat("::error::x ", 9) + "\x1b[31m\u009b\u202e ##[error] [a](b)\n::error::y"
	quoted, _ := json.Marshal(name)
	dir := t.TempDir()
	fields := "default key=" + string(quoted) + " node=" + string(quoted) + " path=" + string(quoted)
	for file, text := range map[string]string{
		name:          script.EDN(t, fields, "0: write 1; 0: write 2; 0: read 1; 1: read 2 path=b"),
		name + ".log": "[2025-03-04 09:00:00,100] INFO [Broker id=1] Leader p-0 starts at leader epoch 3 from offset 0\n" + name,
		name + ".yml": "version: 1\nallow:\n  - {anomaly: stale, expires: 2999-01-01, reason: " + strconv.QuoteToASCII(name) + "}",
	} {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	harmful := regexp.MustCompile("(?m)^\\s*::|[\x1b\u009b\u202e]|##\\[")
	for _, command := range []string{
		"check N -v", "check N N", "check N --json", "check N --policy N.yml", "check N.none", "check N.log", "check N.log --json", "policy check N.yml",
		"report N -o - --format sarif", "report N -o - --format junit", "report N -o - --format markdown", "report N -o N.html", "convert N.none",
	} {
		args := strings.Fields(command)
		for i := range args {
			args[i] = strings.Replace(args[i], "N", name, 1)
		}
		c := program(t, args...)
		c.Dir = dir
		out, said, code := outcome(t, c)
		if harmful.MatchString(out+said) || (strings.HasSuffix(command, "sarif") && regexp.MustCompile(`"text".*\]\(`).MatchString(out)) || (code == exitUsage) != strings.HasSuffix(command, "none") {
			t.Errorf("%s: exit code %d, %q in\n%.1500q", command, code, harmful.FindString(out+said), out+said)
		}
	}
	if page, err := os.ReadFile(filepath.Join(dir, name+".html")); err != nil || strings.Contains(string(page), "\u202e") {
		t.Errorf("the page reorders text, or: %v", err)
	}
}
