//go:build unix

package main

import (
	"bufio"
	"bytes"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestHistoriesAreHonestOrBrokenAsTheirRowsSay(t *testing.T) {
	needs.Declare(t, needs.Long)
	for _, r := range modelRows(600) {
		r.clients = min(r.clients, 3)
		h, err := r.generateHistory()
		if err != nil {
			t.Fatalf("%s: %v", r.name(), err)
		}
		ours, _ := r.checkFuncs()
		if got, err := ours(t.Context(), h); err != nil || got != wanted(r) {
			t.Errorf("%s: %s, %v", r.name(), got, err)
		}
	}
}

func wanted(r modelRow) verdicts.Answer {
	if r.broken {
		return verdicts.Violated
	}
	return verdicts.Holds
}

func TestPorcupineJudgesLists(t *testing.T) {
	for _, broken := range []bool{false, true} {
		r := modelRow{store{model: checker.ListAppend, broken: broken}, 6}
		h, err := r.generateHistory()
		if err != nil {
			t.Fatal(err)
		}
		if got, err := porcupineOnLists(t.Context(), h); err != nil || got != wanted(r) {
			t.Errorf("%s: %s, %v", r.name(), got, err)
		}
	}
}

func TestOtherFormsHaveSpacesAndStrings(t *testing.T) {
	for _, write := range []generator{store{model: checker.Register, clients: 3, keys: 2}.write, txnStore{}.write} {
		var text bytes.Buffer
		out := bufio.NewWriter(&text)
		if err := write.withStyle(true, true)(out, 200); err != nil || out.Flush() != nil {
			t.Fatal(err)
		}
		if !strings.Contains(text.String(), ` "value-`) {
			t.Errorf("no string after a space in %.500s", &text)
		}
		h, err := histories.ReadHistory(&text, histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := checkWith(checker.Options{})(t.Context(), h); err != nil || got != verdicts.Holds || len(h.Operations) != 200 {
			t.Errorf("%d operations: %s, %v", len(h.Operations), got, err)
		}
	}
}
