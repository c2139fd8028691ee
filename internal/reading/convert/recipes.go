package convert

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// A recipe says how to read what another tool saves.
type recipe struct {
	// signs names the fields of which each record of the tool has all, with spaces between them.
	signs string
	text  string
}

const (
	inTheGuide  = ", as docs/check-a-history.md explains"
	spansRecipe = "these are spans of OpenTelemetry; convert them with jq -c -f examples/logs/otel.jq" + inTheGuide
)

const jmeterSigns = "timeStamp elapsed label"

var recipes = []recipe{
	{signs: jmeterSigns, text: "for the results of JMeter, set --mapping examples/logs/jmeter.yaml" + inTheGuide},
	{signs: "metric type data", text: "this is the output of k6; convert it with jq -c -f examples/logs/k6.jq" + inTheGuide},
	{signs: "metric_name metric_value", text: "this is the CSV of k6; run it with --out json=FILE, and convert that with jq -c -f examples/logs/k6.jq" + inTheGuide},
	{signs: "resourceSpans", text: spansRecipe},
	{signs: "context attributes start_time", text: spansRecipe},
	{signs: "SpanKind Attributes StartTime", text: spansRecipe},
	{signs: "startTimeUnixNano", text: spansRecipe},
	{signs: "startedDateTime request", text: "this is a HAR file; set --mapping examples/logs/har.yaml" + inTheGuide},
	{signs: "valid?", text: "this is the result of Jepsen's own check; give the file history.edn, which lies beside it"},
	{signs: "Endpoint Status", text: "the output of etcdctl endpoint status is not read; to check etcd's leaders, poll it, and save a table with the columns time, node, leader and term"},
}

func hasFields(rec split.Record, names string) bool {
	has := split.NamesIn(rec)
	return !slices.ContainsFunc(strings.Fields(names), func(name string) bool { return !slices.Contains(has, name) })
}

// recipeFor returns the recipe for the tool that wrote a record. It returns "" if the user has a mapping already.
func recipeFor(o Options, first split.Record) string {
	if hasFields(first, jmeterSigns) && !hasFields(first, "value") && o.Fields["value"] == "value" {
		return "JMeter saved no variables; run it with -Jsample_variables=key,value" + inTheGuide
	}
	if o.IsSet() {
		return ""
	}
	return xslices.Find(recipes, func(r recipe) bool { return hasFields(first, r.signs) }).text
}

// jmeterSamples has the last request of each thread of JMeter. JMeter also saves rows that repeat the variables of a
// request, and that would count as further writes or reads.
type jmeterSamples map[histories.Value]jmeterSample

// newJMeterSamples returns nil unless JMeter wrote the file that begins with a record.
func newJMeterSamples(first split.Record) jmeterSamples {
	if !hasFields(first, jmeterSigns) {
		return nil
	}
	return jmeterSamples{}
}

type jmeterSample struct {
	label      string
	start, end int64
}

// subSampleSuffix matches what JMeter appends to the label for a redirect or an embedded resource.
var subSampleSuffix = regexp.MustCompile(`^(-\d+)+$`)

// whyNoRequest says what a row is if it is no request, and otherwise returns "".
func (last jmeterSamples) whyNoRequest(row split.Record) (reason string, err error) {
	if last == nil {
		return "", nil
	}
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
