package formatstest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
)

// A obscuredName is a name or a word that is a random string, and what a mapping has to say about it.
type obscuredName struct {
	text string
	// Either role or meaning is set.
	role, meaning string
}

// randomName returns letters that are no word, since there is no vowel among them.
func randomName(r *rand.Rand) string {
	const consonants = "bcdfghjklmnpqrstvwxz"
	name := make([]byte, 6+r.IntN(3))
	for i := range name {
		name[i] = consonants[r.IntN(len(consonants))]
	}
	return string(name)
}

// obscureNames replaces about a third of the names and a sixth of the words, and adds further fields.
func (s *style) obscureNames(r *rand.Rand) {
	hide := func(text *string, oneIn int, what obscuredName) {
		if *text != "" && *text != "value" && r.IntN(oneIn) == 0 {
			what.text = randomName(r)
			*text = what.text
			s.secrets = append(s.secrets, what)
		}
	}
	n := &s.names
	hide(&n.key, 2, obscuredName{role: "key"})
	if s.shape != ownEvents {
		for _, f := range []struct {
			name *string
			role string
		}{
			{&n.client, "process"}, {&n.result, "output"}, {&n.expected, "expected"}, {&n.status, "outcome"}, {&n.swapped, "outcome"},
			{&n.ok, "outcome"}, {&n.code, "outcome"}, {&n.timedOut, "unknown"}, {&n.err, "error"}, {&n.found, "found"},
		} {
			hide(f.name, 3, obscuredName{role: f.role})
		}
		w := &s.words // an error with an unknown text has an unknown outcome, so a rejection keeps its text
		for _, f := range []struct {
			word    *string
			meaning string
		}{
			{&w.mismatch, "fail"}, {&w.rejected, "fail"}, {&w.timeout, "unknown"}, {&w.notFound, "absent"},
			{&w.errTimeout, "unknown"}, {&w.errNotFound, "absent"},
		} {
			hide(f.word, 6, obscuredName{meaning: f.meaning})
		}
	}
	s.noise = nil
	for range r.IntN(3) {
		s.noise = append(s.noise, noise{randomName(r), noiseKind(r.IntN(int(noiseKinds)))})
	}
}

// mappingFile returns a mapping file for the secrets and the further fields of a text.
func (s *style) mappingFile(text string) string {
	var m struct {
		Field  map[string]string `json:"field"`
		Word   map[string]string `json:"word"`
		Ignore []string          `json:"ignore"`
	}
	m.Field = map[string]string{}
	m.Word = map[string]string{}
	anywhere := func(name string) string { return fmt.Sprintf("%s|*.%[1]s|*.*.%[1]s", s.spellName(name)) }
	for _, hidden := range s.secrets {
		switch {
		case hidden.meaning != "":
			m.Word[hidden.text] = hidden.meaning
		case strings.Contains(text, s.spellName(hidden.text)):
			m.Field[hidden.role] = strings.TrimPrefix(m.Field[hidden.role]+"|"+anywhere(hidden.text), "|")
		}
	}
	m.Ignore = []string{"seed"}
	for _, n := range s.noise {
		m.Ignore = append(m.Ignore, s.spellName(n.name))
	}
	file, err := json.Marshal(m)
	if err != nil {
		panic(err)
	}
	return string(file)
}
