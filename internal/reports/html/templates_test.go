package html

import (
	"testing"

	"github.com/jba/templatecheck"
)

// The compiler does not see the fields that a template uses, and a page runs only the branches that its verdict needs.
func TestTemplatesUseFieldsThatExist(t *testing.T) {
	for _, err := range []error{
		templatecheck.CheckHTML(pageTemplate(), &pageView{}),
		templatecheck.CheckHTML(parseStaticPage(compareText), comparePage{}),
		templatecheck.CheckHTML(parseStaticPage(watchText), watchPage{}),
	} {
		if err != nil {
			t.Error(err)
		}
	}
}
