package serve

import (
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

// savedPage sends one of the store's savedPages.
func (s *Server) savedPage(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("file")
	if !slices.Contains(s.store.savedPages(), name) {
		return errNotHere
	}
	f, err := s.store.file(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	sendSandboxed(w, r, f)
	return nil
}
