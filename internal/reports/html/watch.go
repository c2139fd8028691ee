package html

import (
	_ "embed"
	"html/template"
	"io"

	"github.com/stalemate-io/stalemate/internal/reports"
)

//go:embed assets/watch.tmpl
var watchText string

// watchPage is what watch.tmpl shows.
type watchPage struct {
	*reports.WatchResult
	Style        template.CSS
	First        reports.WatchHeadline
	Others       []reports.WatchHeadline
	Heads, Notes []string
	Rows         [][]string
	BrokerHeads  []string
	BrokerRows   [][]string
}

// WriteWatch writes the result of a watch as one page, which has no script and loads nothing.
func WriteWatch(w io.Writer, r *reports.WatchResult) error {
	table, notes := r.Table()
	headlines := r.Headlines()
	brokers := r.BrokerTable().Rows()
	page := watchPage{
		WatchResult: r, Style: pageStyle(""), First: headlines[0], Others: headlines[1:],
		Heads: table.Rows()[0], Rows: table.Rows()[1:], Notes: notes, BrokerHeads: brokers[0], BrokerRows: brokers[1:],
	}
	return writeStaticPage(w, watchText, page)
}
