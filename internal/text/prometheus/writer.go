// Package prometheus writes metrics in Prometheus's text format.
package prometheus

import (
	"bufio"
	"fmt"
	"io"
)

// Writer writes metrics whose names begin with the same word, and which have a common label.
type Writer struct {
	w             *bufio.Writer
	prefix, label string
	name          string // of the present metric
}

// NewWriter returns a writer. value is that of the common label.
func NewWriter(to io.Writer, prefix, label, value string) *Writer {
	return &Writer{w: bufio.NewWriter(to), prefix: prefix, label: fmt.Sprintf("%s=%q", label, value)}
}

// Begin begins a metric, a gauge or a counter.
func (w *Writer) Begin(name, kind, help string) *Writer {
	w.name = w.prefix + name
	fmt.Fprintf(w.w, "# HELP %s %s\n# TYPE %s %s\n", w.name, help, w.name, kind)
	return w
}

// Put writes a value of the metric. labels are names and values in turn.
func (w *Writer) Put(value float64, labels ...string) {
	fmt.Fprintf(w.w, "%s{%s", w.name, w.label)
	for i := 0; i+1 < len(labels); i += 2 {
		fmt.Fprintf(w.w, ",%s=%q", labels[i], labels[i+1])
	}
	fmt.Fprintf(w.w, "} %v\n", value)
}

// Flush writes what is left, and returns the first error.
func (w *Writer) Flush() error { return w.w.Flush() }

// OneIf returns the value of a gauge that says whether something is true.
func OneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}
