// Package html writes report.html: one file that shows a run to a person. It can be
// opened from disk, loads nothing from the network, and needs no script for what
// matters most: the verdict, every anomaly with its proof in one lane for each client,
// and the plots are plain HTML and SVG. A script shows one panel at a time. It also draws the
// picture of the whole run on a canvas, with one lane per node under the true order of states,
// from the operations that the page contains in packed columns. It merges them with the
// servers' logs, to show what happened at a chosen moment.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Result.WriteReport].
//
// The page agrees with the verdict because both use the same rules
// (checker.NewTimeline). Values, keys and names are data: html/template escapes them
// in the page, the script only uses them as text, and a Content-Security-Policy
// allows only scripts whose hashes are in the page.
package html
