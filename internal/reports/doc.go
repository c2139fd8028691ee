// Package reports turns verdicts into readable reports. It judges nothing: everything
// it writes is in the verdict, so a report can be created again from verdict.json
// alone.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Check].
//
// Markdown, JUnit and SARIF each have one file. They are generated from a Judged, or from a
// JudgedLogs for Kafka's logs. Package html writes report.html, and package serve shows a store
// in a browser.
package reports
