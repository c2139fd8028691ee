package html

import (
	"bytes"
	_ "embed"
	"html/template"
	"io"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/internal/cells"
	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

var (
	//go:embed assets/compare.tmpl
	compareText string
	//go:embed assets/compare.css
	compareStyle string
)

// comparePage is what compare.tmpl shows.
type comparePage struct {
	reports.CompareOpening
	grid.Grid
	Style              template.CSS
	Moral, Explanation string
	Marks              map[divergence.Mark]string
	Paths              []reports.CompareTable
}

// WriteComparison writes one page with the table of troubles by systems, and the pictures of each trouble side by side.
// The page has no script, and loads nothing.
func WriteComparison(w io.Writer, c *reports.Comparison) error {
	p := comparePage{
		CompareOpening: c.Opening(), Grid: grid.Of(c.Troubles), Style: template.CSS(style + compareStyle),
		Moral: grid.Moral, Explanation: cells.Explanation, Marks: cells.Meanings, Paths: c.PathTables(),
	}
	return writeStaticPage(w, compareText, p)
}

func parseStaticPage(text string) *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{"strips": drawComparedCopies}).Parse(text))
}

// writeStaticPage fills the template of a page that has no script. It writes nothing if the template fails.
func writeStaticPage[Page comparePage | watchPage](w io.Writer, text string, p Page) error {
	var out bytes.Buffer
	if err := parseStaticPage(text).Execute(&out, p); err != nil {
		return err
	}
	_, err := io.WriteString(w, inert.Lines(out.String()))
	return err
}
