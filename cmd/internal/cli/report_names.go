package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// This file says what the name of a report's file promises about its content.

var formatsByExtension = map[string]string{
	".html": "html", ".htm": "html", ".json": "json", ".svg": "svg",
	".xml": "junit", ".md": "markdown", ".markdown": "markdown", ".sarif": "sarif",
}

// unsupportedExtensions name kinds of pictures and documents that no report format writes.
var unsupportedExtensions = []string{
	".avif", ".bmp", ".doc", ".docx", ".eps", ".gif", ".heic", ".jpeg", ".jpg", ".odt", ".pdf", ".png", ".pptx", ".ps",
	".svgz", ".tif", ".tiff", ".webp", ".xlsx",
}

// FormatOfFile returns the name of the format that a file's extension stands for, or "".
func FormatOfFile(file string) string {
	return formatsByExtension[strings.ToLower(filepath.Ext(file))]
}

// HasUnsupportedExtension reports whether a file is named like a picture or document that no format writes.
func HasUnsupportedExtension(file string) bool {
	return slices.Contains(unsupportedExtensions, strings.ToLower(filepath.Ext(file)))
}

// SVGName returns the name of a file with the extension .svg in place of its own.
func SVGName(file string) string { return strings.TrimSuffix(file, filepath.Ext(file)) + ".svg" }

// WarnOfMisleadingName warns if the file is named like a picture or document that it will not contain.
// It is no error, because scripts may rely on the file being written.
func (t ReportTarget) WarnOfMisleadingName(c *cobra.Command) {
	isFalseSVG := FormatOfFile(t.File) == "svg" && t.Format != "svg"
	if !isFalseSVG && !HasUnsupportedExtension(t.File) {
		return
	}
	_ = PrintMessage(c.ErrOrStderr(), fmt.Sprintf("warning: %s gets the format %s, despite its name. The only format for a picture is SVG:\n"+
		"    stalemate report RUN|HISTORY -o %s", t.File, t.Format, shell.Word(SVGName(t.File))))
}
