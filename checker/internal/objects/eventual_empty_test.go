package objects_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestAnIgnoredReadDoesNotShowThatAChangeArrived(t *testing.T) {
	const text = `{"process":0,"type":"invoke","f":"add","value":1}
{"process":0,"type":"info","f":"add","value":1}
{"process":1,"type":"invoke","f":"read"}
{"process":1,"type":"ok","f":"read","value":null}
{"process":"nemesis","type":"info","f":"final-reads"}
{"process":1,"type":"invoke","f":"read"}
{"process":1,"type":"ok","f":"read","value":0}
`
	if v := checktest.CheckJSONL(t, text, nil, checker.Options{Model: checker.Counter, Promise: checker.Eventual, Default: histories.Int(0)}); v.Kept != checker.Undecided {
		t.Errorf("%s: %s", v.Kept, v.Reason)
	}
}

func TestAChangeWithoutAResultHasArrived(t *testing.T) {
	const text = `{"process":0,"type":"invoke","f":"add","value":0}
{"process":0,"type":"ok","f":"add"}
{"process":"nemesis","type":"info","f":"final-reads"}
{"process":1,"type":"invoke","f":"read"}
{"process":1,"type":"ok","f":"read","value":0}
`
	if v := checktest.CheckJSONL(t, text, nil, checker.Options{Model: checker.Counter, Promise: checker.Eventual, Default: histories.Int(0)}); v.Kept != checker.Holds {
		t.Errorf("%s: %s", v.Kept, v.Reason)
	}
}
