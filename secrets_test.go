package stalemate_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate"
)

func TestNeitherAResultNorAnErrorQuotesAPassword(t *testing.T) {
	const healthy = `{"client":1,"op":"write","value":1,"start_ms":0,"end_ms":10}
{"client":2,"op":"read","value":1,"start_ms":20,"end_ms":30}
`
	for _, last := range []string{
		`{"client":1,"op":"write","value":2,"start_ms":40,"end_ms":50,"error":"dial password=hunter2: timeout"}`,
		`{"client":1,"op":"password=hunter2","value":2,"start_ms":40,"end_ms":50}`,
	} {
		name := filepath.Join(t.TempDir(), "log.jsonl")
		if err := os.WriteFile(name, []byte(healthy+last+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		shown := fmt.Sprint(stalemate.CheckFile(t.Context(), name, stalemate.Options{}))
		if strings.Contains(shown, "hunter2") || !strings.Contains(shown, "password=***") {
			t.Errorf("%s gives:\n%s", last, shown)
		}
	}
}
