package html

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"net/url"
	"path/filepath"
	"strings"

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
	StaleLeaders       []reports.StaleLeaderRun

	// runLinks replaces the escaped folder of each run by a link to its report.
	runLinks *strings.Replacer
}

// linkedStory is a story with the link to its run.
type linkedStory struct {
	grid.Story
	Link template.HTML
}

// WithLink adds the link to its run to a story.
func (p comparePage) WithLink(s grid.Story) linkedStory { return linkedStory{s, p.LinkRuns(s.Dir)} }

// LinkRuns escapes a text, and turns each folder of a run in it into a link to that run's report.
func (p comparePage) LinkRuns(text string) template.HTML {
	return template.HTML(p.runLinks.Replace(template.HTMLEscapeString(text)))
}

func newRunLinks(c *reports.Comparison) *strings.Replacer {
	escape := template.HTMLEscapeString
	var pairs []string
	for _, dir := range c.Dirs {
		link := fmt.Sprintf(`<a href="%s">%s</a>`, escape(relativeURL(c.PageDir, filepath.Join(dir, "report.html"))), escape(dir))
		pairs = append(pairs, escape(dir), link)
	}
	return strings.NewReplacer(pairs...)
}

// relativeURL returns the address of a file for a page in a folder. It stays valid if both are moved together.
func relativeURL(folder, file string) string {
	folder, _ = filepath.Abs(folder) // without a working directory, Rel fails below
	target, _ := filepath.Abs(file)
	if relative, err := filepath.Rel(folder, target); err == nil {
		file = relative
	}
	address := url.URL{Path: filepath.ToSlash(file)}
	return address.String()
}

// WriteComparison writes one page with the table of troubles by systems, and the pictures of each trouble side by side.
// The page has no script, and loads nothing.
func WriteComparison(w io.Writer, c *reports.Comparison) error {
	p := comparePage{
		CompareOpening: c.Opening(), Grid: grid.Of(c.Troubles), Style: pageStyle(compareStyle),
		Moral: grid.Moral, Explanation: cells.Explanation, Marks: cells.Meanings, Paths: c.PathTables(),
		StaleLeaders: c.StaleLeaders, runLinks: newRunLinks(c),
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
