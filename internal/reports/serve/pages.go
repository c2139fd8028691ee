package serve

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"slices"
)

// savedPages returns the names of the HTML files directly in the store, such as the demo's troubles.html.
func (s *store) savedPages() (names []string) {
	found, _ := fs.ReadDir(s.root.FS(), ".") // listing the runs reports the error
	for _, d := range found {
		if d.Type().IsRegular() && path.Ext(d.Name()) == ".html" {
			names = append(names, d.Name())
		}
	}
	return names
}

func pageAddress(name string) string { return "/pages/" + url.PathEscape(name) }

// linkToList is added to a saved page, which does not know that it is served.
const linkToList = `<nav style="padding: 12px 24px 0"><a href="/">All runs</a></nav>`

// savedPage sends one of the store's savedPages.
func (s *Server) savedPage(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("file")
	if !slices.Contains(s.store.savedPages(), name) {
		return errNotHere
	}
	page, err := s.store.read(name)
	if err != nil {
		return err
	}
	page = bytes.Replace(page, []byte("<body>"), []byte("<body>"+linkToList), 1)
	sendSandboxed(w, r, bytes.NewReader(page))
	return nil
}

// runOfSavedPage follows a saved page's relative link to a report, and redirects to the page of that run.
func (s *Server) runOfSavedPage(w http.ResponseWriter, r *http.Request) error {
	x, err := s.opened(r)
	if err != nil {
		return err
	}
	http.Redirect(w, r, address(x.ID), http.StatusSeeOther)
	return nil
}
