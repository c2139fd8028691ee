package histories

import "slices"

// WithClientCaches returns a copy of h in which some read paths are known to be caches in the client, such as a copy that
// watches keep up to date. The node of such a read is the server that feeds the cache, and may itself be up to date. This
// changes only the words of a verdict.
func WithClientCaches(h *History, paths []string) *History {
	marked := *h
	marked.clientCaches = paths
	return &marked
}

// IsClientCache reports whether WithClientCaches has named a read path of h.
func IsClientCache(h *History, path string) bool { return slices.Contains(h.clientCaches, path) }
