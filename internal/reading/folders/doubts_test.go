package folders

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"strings"
	"testing"
)

func zipped(text string) string {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	w, _ := z.Create("h.edn") // writing to memory does not fail
	_, _ = w.Write([]byte(text))
	_ = z.Close()
	return b.String()
}

func tarred(text string) string {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	_ = w.WriteHeader(&tar.Header{Name: "h.edn", Size: int64(len(text))}) // writing to memory does not fail
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return b.String()
}

// searched searches some files, and returns the names of what it takes too.
func searched(t *testing.T, files tree) (found *Found, taken string) {
	t.Helper()
	found, err := Search(t.Context(), files.write(t), Options{})
	if err != nil {
		t.Fatal(err)
	}
	return found, strings.ReplaceAll(found.listPaths(found.takenPaths(), true), ",", "")
}

var preamble = strings.Repeat("INFO installing a package of the database\n", 2000)

func TestWhatMayBeAHistoryIsTakenOrDoubted(t *testing.T) {
	for name, text := range map[string]string{
		"console.log":     preamble + txt,
		"console.log.gz":  gzipped(preamble + txt),
		"after-kafka.log": leader + preamble + txt,
		"late.edn":        preamble + edn,
		"late.jsonl":      preamble + calls,
		"blank.jsonl":     strings.Repeat("\n", 2*headBytes) + calls,
		"comments.jsonl":  strings.Repeat("# a remark on the test\n", 4000) + calls,
		"prefixed.log":    preamble + "12:00:01 INFO recorded " + calls,
		"escaped.log":     preamble + `{"log": "{\"client\": 1, \"op\": \"get\", \"start_ms\": 5}"}` + "\n",
		"pairs.log":       preamble + "client=1 op=put key=a value=1 start=10 end=20\n",
		"late.csv":        preamble + "client,op,key,value,start_ms,end_ms\n1,put,a,1,10,20\n",
		"nested.json":     `{"notes": "` + strings.Repeat("x", 2*headBytes) + "\",\n\"ops\": [{\n\"ClientId\": 1,\n\"Input\": {},\n\"Call\": 5}]}",
		"cut.log.gz":      gzipped(preamble + preamble + preamble)[:400],
		"a.zip":           zipped(edn),
		"a.xlsx":          zipped("<sheet/>"),
		"a.tar":           tarred(edn),
		"a.tgz":           gzipped(tarred(edn)),
		"a.bz2":           "BZh91AY",
		"a.xz":            "\xfd7zXZ\x00\x00",
		"twice.gz":        gzipped(gzipped(edn)),
		"a.jsonl.br":      binary,
		"a.parquet":       "PAR1\x15",
		"damaged":         binary + "\n" + edn,
		"lfs":             "version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 9\n",
		"annex":           "/annex/objects/SHA256E-s9--00.jsonl\n",
		"annex-as-text":   "../../.git/annex/objects/a/b/SHA256E-s9--00.jsonl/SHA256E-s9--00.jsonl",
		"annex-link":      "-> ../.git/annex/objects/a/b/SHA256E-s9--00.jsonl",
		"h.jsonl.dvc":     "outs:\n- md5: 00\n  path: h.jsonl\n",
	} {
		for _, layout := range []struct{ history, beside string }{
			{"small/a.edn", "large/"}, {"20250101T100000.000Z/history.edn", "20250101T100000.000Z/n1/"},
		} {
			found, taken := searched(t, tree{layout.history: edn, layout.beside + name: text})
			if !strings.Contains(taken, name) && !strings.Contains(found.Doubt(), name) {
				t.Errorf("%s: %s", name, found.Account(true))
			}
		}
	}
}

func TestWhatIsNoHistoryRaisesNoDoubt(t *testing.T) {
	for name, text := range map[string]string{
		"build.log":    preamble,
		"main.go":      "type op struct {\n\tClient int `json:\"client\"`\n\tOp string `json:\"op\"`\n\tCall int `json:\"call\"`\n}\n",
		"test.py":      `log({"client": i, "op": "put", "start": began, "end": now()})` + "\n",
		"server.log":   preamble + `{"level": "info", "caller": "a.go:1", "client": 5, "msg": "connected"}` + "\n",
		"metrics.csv":  "second,cpu,memory,disk\n1,2,3,4\n",
		"report.html":  "<!DOCTYPE html>\n" + edn,
		"verdict.json": `{"format": 1, "verdict": "divergent", "witness": [{"process": 0, "f": "read", "call_ms": 1}]}`,
		"plot.png":     "\x89PNG\r\n\x1a\n" + binary,
		"client.jar":   zipped("class"),
		"._a.edn":      "\x00\x05\x16\x07" + binary,
		"latin-1.txt":  "caf\xe9\n",
		"a.edn.dvc":    "outs:\n- md5: 00\n  path: a.edn\n",
	} {
		if found, taken := searched(t, tree{"a.edn": edn, name: text}); taken != "a.edn" || found.Doubt() != "" {
			t.Errorf("%s: %s", name, found.Account(true))
		}
	}
}

func TestFormsOfARunAreCompared(t *testing.T) {
	const (
		ednRead  = "{:process 1, :type :invoke, :f :read, :value nil}\n{:process 1, :type :ok, :f :read, :value 1}\n"
		read     = "1\t:invoke\t:read\tnil\n1\t:ok\t:read\t1\n"
		readsTwo = "1\t:invoke\t:read\tnil\n1\t:ok\t:read\t2\n"
	)
	for _, c := range []struct {
		name         string
		files        tree
		taken, doubt string
	}{
		{"equal", tree{"history.edn": edn + ednRead, "history.txt": txt + read, logFile: preamble + txt + read}, "history.edn", ""},
		{"the first ends early", tree{"history.edn": edn, "history.txt": txt + read}, "history.txt", ""},
		{"the second ends early", tree{"history.edn": edn + ednRead, "history.txt": txt}, "history.edn", ""},
		{"the compressed one goes on", tree{"history.edn": edn, "history.edn.gz": gzipped(edn + ednRead)}, "history.edn.gz", ""},
		{"the log goes on", tree{"history.edn": edn, logFile: preamble + txt + read}, logFile, ""},
		{"the log has another order", tree{"history.edn": edn + ednRead, logFile: read + txt}, "history.edn", ""},
		{"saved output", tree{"history.edn": edn + ednRead, logFile: command(""), "out": preamble + read + txt}, "history.edn", ""},
		{"another value", tree{"history.edn": edn + ednRead, "history.txt": txt + readsTwo}, "history.edn", "history.txt"},
		{"another order", tree{"history.edn": edn + ednRead, "history.txt": read + txt}, "history.edn", "history.txt"},
		{"another value in the log", tree{"history.edn": edn + ednRead, logFile: txt + readsTwo}, "history.edn", logFile},
		{"a pointer", tree{"history.edn": "version https://git-lfs.github.com/spec/v1\n", "history.txt": txt}, "history.txt", "history.edn"},
		{"a link to nothing", tree{"history.edn": edn, "history.txt": "-> gone"}, "history.edn", "history.txt"},
		{"the first is damaged", tree{"history.edn": edn + "{:x}\n" + ednRead, "history.txt": txt + read}, "history.edn", "history.txt"},
		{"the second is damaged", tree{"history.edn": edn, "history.edn.gz": gzipped(edn + "{:x}\n" + ednRead)}, "history.edn", "history.edn.gz"},
		{"another history", tree{"history.edn": edn, logFile: command(""), "other.edn": ednRead}, "history.edn other.edn", ""},
		{"a history below", tree{"history.edn": edn, logFile: command(""), "extra/h.edn": ednRead}, "extra/h.edn history.edn", ""},
	} {
		found, taken := searched(t, c.files)
		if doubt := found.Doubt(); taken != c.taken || (doubt == "") != (c.doubt == "") || !strings.Contains(doubt, c.doubt) {
			t.Errorf("%s: %s", c.name, found.Account(true))
		}
	}
}

func TestTheLatestRunGoesByTime(t *testing.T) {
	for _, c := range []struct{ runs, taken string }{
		{"20250301T050000.000Z 20250301T120000.000+0900", "20250301T050000.000Z"},
		{"20250301T050000.000Z 20250228T230000.000-0800", "20250228T230000.000-0800"},
		{"20250301T050000Z 20250301T103100+05:30 20250301T120000+09", "20250301T103100+05:30"},
		{"20251026T023000.000+0200 20251026T021000.000+0100", "20251026T021000.000+0100"},
		{"20250301T050000 20250301T060000", "20250301T060000"},
		{"20250301T050000.000Z 20250301T140000.000+0900", "20250301T050000.000Z 20250301T140000.000+0900"},
		{"20250301T050000.000Z 20250301T120000.000", "20250301T050000.000Z 20250301T120000.000"},
		{"20250301T050000.000Z 20250302T120000.000", "20250302T120000.000"},
		{"20250301T050000.000Z 20251301T050000.000Z", "20250301T050000.000Z 20251301T050000.000Z"},
	} {
		files := tree{}
		for name := range strings.FieldsSeq(c.runs) {
			files[name+"/history.edn"] = edn
		}
		if found, taken := searched(t, files); strings.ReplaceAll(taken, "/history.edn", "") != c.taken {
			t.Errorf("%s: %s", c.runs, found.Account(true))
		}
	}
}

func TestOnlyALinkOrACopyStandsForARun(t *testing.T) {
	const run = "t/20250301T050000.000Z/"
	for _, c := range []struct {
		name  string
		files tree
		taken string
	}{
		{"links", tree{"latest": "-> " + run, "current": "-> " + run, "t/latest": "-> ../" + run}, "latest/history.edn"},
		{"copies", tree{"latest/history.edn": edn, "current/history.edn": edn, "t/latest/history.edn": edn}, "latest/history.edn"},
		{"another history", tree{"current/history.edn": edn + edn}, run + "history.edn current/history.edn"},
		{"more than a copy", tree{"t/current/history.edn": edn, "t/current/x": calls}, run + "history.edn t/current/history.edn t/current/x"},
		{"an ordinary folder", tree{"manual/current/a.jsonl": calls}, run + "history.edn manual/current/a.jsonl"},
	} {
		c.files[run+"history.edn"] = edn
		if found, taken := searched(t, c.files); taken != c.taken || found.Doubt() != "" {
			t.Errorf("%s: %s", c.name, found.Account(true))
		}
	}
}
