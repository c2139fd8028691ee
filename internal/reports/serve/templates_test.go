package serve

import (
	"testing"

	"github.com/jba/templatecheck"
)

// The compiler does not see the fields that a template uses, and a page runs only the branches that its run needs.
func TestTemplatesUseFieldsThatExist(t *testing.T) {
	for name, view := range map[string]any{"index.tmpl": &indexView{}, "run.tmpl": &runView{}, "compare.tmpl": &compareView{}} {
		if err := templatecheck.CheckHTML(pages().Lookup(name), view); err != nil {
			t.Error(err)
		}
	}
}
