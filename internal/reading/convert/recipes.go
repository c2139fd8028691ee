package convert

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// A recipe says how to read what another tool saves.
type recipe struct {
	// signs are fields of which each record of the tool has all.
	signs []string
	text  string
	// isNeeded is set if no flag can help, because each record needs to be taken apart.
	isNeeded bool
}

const (
	inTheGuide  = ", as docs/check-a-history.md explains"
	spansRecipe = "these are spans of OpenTelemetry; convert them with jq -c -f examples/logs/otel.jq" + inTheGuide
)

var jmeterSigns = []string{"timeStamp", "elapsed", "label"}

var recipes = []recipe{
	{signs: jmeterSigns, text: "for the results of JMeter, set --mapping examples/logs/jmeter.yaml" + inTheGuide},
	{signs: []string{"metric", "type", "data"}, text: "this is the output of k6; convert it with jq -c -f examples/logs/k6.jq" + inTheGuide, isNeeded: true},
	{signs: []string{"metric_name", "metric_value"}, text: "this is the CSV of k6; run it with --out json=FILE, and convert that with jq -c -f examples/logs/k6.jq" + inTheGuide, isNeeded: true},
	{signs: []string{"resourceSpans"}, text: spansRecipe, isNeeded: true},
	{signs: []string{"context", "attributes", "start_time"}, text: spansRecipe, isNeeded: true},
	{signs: []string{"SpanKind", "Attributes", "StartTime"}, text: spansRecipe, isNeeded: true},
	{signs: []string{"startTimeUnixNano"}, text: spansRecipe},
	{signs: []string{"Endpoint", "Status"}, text: "the output of etcdctl endpoint status is not read; to check etcd's leaders, poll it, and save a table with the columns time, node, leader and term", isNeeded: true},
}

func hasFields(rec split.Record, names ...string) bool {
	present := split.FieldNames([]split.Record{rec})
	return !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(present, name) })
}

// findRecipe notes the recipe for the tool that wrote a file, unless the user already gives a mapping.
func (f *file) findRecipe(first split.Record) {
	if hasFields(first, jmeterSigns...) && !hasFields(first, "value") && f.Fields["value"] == "value" {
		f.recipe = "JMeter saved no variables; run it with -Jsample_variables=key,value" + inTheGuide
	}
	for _, r := range recipes {
		if hasFields(first, r.signs...) && (r.isNeeded || !f.IsSet()) {
			f.recipe = r.text
			f.recipeIsNeeded = r.isNeeded
			return
		}
	}
}

// jmeterSamples has the last request of each thread of JMeter. JMeter also saves rows that repeat the variables of a
// request, and that would count as further writes or reads.
type jmeterSamples map[histories.Value]jmeterSample

type jmeterSample struct {
	label      string
	start, end int64
}

// subSampleSuffix matches what JMeter appends to the label for a redirect or an embedded resource.
var subSampleSuffix = regexp.MustCompile(`^(-\d+)+$`)

// whyNoRequest says what a row is if it is no request, and otherwise returns "".
func (last jmeterSamples) whyNoRequest(row split.Record) (reason string, err error) {
	start, _ := row.Get("timeStamp").AsInt()
	elapsed, _ := row.Get("elapsed").AsInt()
	sample := jmeterSample{cell.Word(row.Get("label")), start, start + elapsed}
	previous, hasPrevious := last[row.Get("threadName")]
	suffix, hasSameLabel := strings.CutPrefix(sample.label, previous.label)
	// JMeter itself knows the rows of a controller by this message.
	count, isController := strings.CutPrefix(cell.Word(row.Get("responseMessage")), "Number of samples in transaction : ")
	switch {
	case isController && !strings.HasPrefix(count, "0") && (!hasPrevious || previous.start < sample.start):
		return "", errors.New(`the samples of this Transaction Controller have the variables from its end, and not their own; turn off "Generate parent sample"`)
	case isController:
		return "rows of a Transaction Controller", nil
	case hasPrevious && hasSameLabel && subSampleSuffix.MatchString(suffix) && sample.start >= previous.start && sample.end <= previous.end:
		return "sub-samples", nil
	}
	last[row.Get("threadName")] = sample
	return "", nil
}
