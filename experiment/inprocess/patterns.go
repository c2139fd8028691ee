package inprocess

import (
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
)

// Patterns are regular expressions for the lines of an instance's log, like the keys of these names in an experiment
// file. ${node} stands for the instance's own name.
type Patterns struct {
	// Leads matches a line that it prints before it acts as leader.
	Leads string
	// Resigns matches a line that it prints when it has stopped. A line that matches both is a resignation, and so is an exit.
	Resigns string
	// Works matches a line about work that it has done as leader. A group in it is the fencing token.
	Works string
}

func (c Cluster[S]) checkPatterns() error {
	p := c.Patterns
	switch {
	case p == Patterns{}:
		return nil
	case c.Do != nil:
		return errors.New("expected no Patterns beside Do, since they are for an election; a store tells its leader by the function Leads")
	case (p.Leads == "") == (c.Leads == nil), p.Leads == "" && p.Resigns != "":
		return errors.New("expected either the function Leads, or the pattern Leads and perhaps Resigns")
	}
	return errors.Join(
		checkPattern("Leads", p.Leads, rolelines.CheckPattern),
		checkPattern("Resigns", p.Resigns, rolelines.CheckPattern),
		checkPattern("Works", p.Works, rolelines.CheckWorks))
}

func checkPattern(field, pattern string, check func(string) error) error {
	if err := check(pattern); pattern != "" && err != nil {
		return fmt.Errorf("the pattern %s: %w", field, err)
	}
	return nil
}
