// Package junit writes the XML that Jenkins, GitLab and other pipelines read as test results.
package junit

import (
	"encoding/xml"
	"io"

	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// Write writes the suites of one report.
func Write(w io.Writer, name string, suites []Suite) error {
	out := Report{Name: name, Suites: suites}
	for i := range suites {
		out.Tests += suites[i].Tests
		out.Failures += suites[i].Failures
		out.Errors += suites[i].Errors
	}
	text, err := xml.MarshalIndent(out, "", "  ")
	if err == nil {
		_, err = io.WriteString(w, xml.Header+string(text)+"\n")
	}
	return err
}

// The elements of the format that we write. Their names and the order of children follow the schema of
// Jenkins' xUnit plugin.
type (
	Report struct {
		XMLName  xml.Name `xml:"testsuites"`
		Name     string   `xml:"name,attr"`
		Tests    int      `xml:"tests,attr"`
		Failures int      `xml:"failures,attr"`
		Errors   int      `xml:"errors,attr"`
		Suites   []Suite  `xml:"testsuite"`
	}
	Suite struct {
		Name       string      `xml:"name,attr"`
		Tests      int         `xml:"tests,attr"`
		Failures   int         `xml:"failures,attr"`
		Errors     int         `xml:"errors,attr"`
		Skipped    int         `xml:"skipped,attr"`
		Properties *Properties `xml:"properties"`
		Cases      []Case      `xml:"testcase"`
		Out        string      `xml:"system-out,omitempty"`
	}
	Properties struct {
		All []Property `xml:"property"`
	}
	Property struct {
		Name  string `xml:"name,attr"`
		Value string `xml:"value,attr"`
	}
	Case struct {
		Name    string  `xml:"name,attr"`
		Class   string  `xml:"classname,attr"`
		Skipped *Result `xml:"skipped"`
		Error   *Result `xml:"error"`
		Failure *Result `xml:"failure"`
	}
	Result struct {
		Type    string `xml:"type,attr,omitempty"`
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// Add adds a case, and counts it.
func (s *Suite) Add(c Case) {
	s.Tests++
	switch {
	case c.Failure != nil:
		s.Failures++
	case c.Error != nil:
		s.Errors++
	case c.Skipped != nil:
		s.Skipped++
	}
	s.Cases = append(s.Cases, c)
}

// NewProperties returns the properties that have a value.
func NewProperties(all []Property) *Properties {
	out := &Properties{}
	for _, p := range all {
		if p.Value != "" {
			out.All = append(out.All, Property{inert.Text(p.Name), inert.Text(p.Value)})
		}
	}
	return out
}
