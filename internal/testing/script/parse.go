package script

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Parse returns the events of a story. An error gives the line and the words of the first bad step.
func Parse(story string) ([]histories.Event, error) {
	var p parser
	p.defaults.add("every", histories.Int(int64(10*time.Millisecond)))
	p.defaults.add("lasts", histories.Int(int64(time.Millisecond)))
	for i, line := range strings.Split(story, "\n") {
		steps, err := splitSteps(line)
		if err != nil {
			return nil, fmt.Errorf("line %d of the story: %w", i+1, err)
		}
		for _, words := range steps {
			if err := p.addStep(words); err != nil {
				return nil, fmt.Errorf("line %d of the story, step `%s`: %w", i+1, strings.Join(words, " "), err)
			}
		}
	}
	p.numberOwnClients()
	p.orderEvents()
	return p.events, nil
}

type parser struct {
	defaults  fields
	lastBegan int64 // the time of the step before
	events    []histories.Event
}

func (p *parser) addStep(words []string) error {
	if words[0] == "default" {
		return p.setDefaults(words[1:])
	}
	s, err := parseStep(words)
	if err != nil {
		return err
	}
	if s.begins == histories.UnknownTime {
		s.begins = p.nextTime()
	}
	p.lastBegan = s.begins
	events, err := s.toEvents(p.defaults)
	if err != nil {
		return err
	}
	p.events = append(p.events, events...)
	return nil
}

func (p *parser) nextTime() int64 {
	if len(p.events) == 0 {
		return 0
	}
	return p.lastBegan + p.defaults.nanoseconds("every")
}

func (p *parser) setDefaults(words []string) error {
	var given fields
	for _, word := range words {
		if !isField(word) {
			return fmt.Errorf("%q is not NAME=VALUE", word)
		}
		field, err := parseField(word)
		if err != nil {
			return err
		}
		if _, isBool := field.Value.AsBool(); field.Name == "timed" && !isBool {
			return errors.New("timed is true or false")
		}
		given = append(given, field)
	}
	p.defaults = given.withDefaults(p.defaults)
	return given.refuseRepeats()
}

// numberOwnClients counts on from the highest client that the story names. Each completion must still follow its
// invoke directly.
func (p *parser) numberOwnClients() {
	highest := -1
	for _, e := range p.events {
		if e.Process.IsClient() && e.Process != ownClient {
			highest = max(highest, e.Process.Client)
		}
	}
	for i, e := range p.events {
		if e.Process != ownClient {
			continue
		}
		if e.Type == histories.Invoke {
			highest++
		}
		p.events[i].Process = histories.Process{Client: highest}
	}
}

func (p *parser) orderEvents() {
	slices.SortStableFunc(p.events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	timed, _ := p.defaults.get("timed")
	for i := range p.events {
		p.events[i].Index = i
		if timed == histories.Bool(false) {
			p.events[i].Time = histories.UnknownTime
		}
	}
}
