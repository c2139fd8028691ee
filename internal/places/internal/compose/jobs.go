package compose

import (
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// MayBeJob reports whether nothing says that a service is meant to keep running.
func (c *Config) MayBeJob(service string) bool {
	s := c.Services[service]
	return len(s.Ports)+len(s.Expose) == 0 && s.Restart != "always" && s.Restart != "unless-stopped" && !c.Awaited(service, Healthy)
}

// jobWord matches the usual names of jobs and of their scripts.
var jobWord = regexp.MustCompile(`(?i)(^|[^a-z])(init(db|ialize)?|setup|bootstrap|migrat[a-z]+|seed(er)?|create|reset|wipe|clean(up)?|restore|backup|import|job|task)s?([^a-z]|$)`)

// suggestsJob reports whether anything speaks for a job, in a project without a recognisable server. Nodes
// resemble each other, so a service that resembles none, or waits for another kind, needs a sign that it keeps running.
func (c *Config) suggestsJob(service string, m systems.Marks) bool {
	s := c.Services[service]
	runs := s.ownPrograms()
	asImage := s.runsImage(runs)
	runsTool := runs.containsAny(m.Tools) || (asImage && s.Defaults.programsOfCommand().containsAny(m.Tools))
	isCalledSo := jobWord.MatchString(service) || slices.ContainsFunc(runs.paths, jobWord.MatchString)
	if c.Awaited(service, Completed) || runsTool || isCalledSo {
		return true
	}
	others := c.servicesWhere(func(name string) bool { return name != service && !c.Services[name].Dormant })
	isApart := len(others) > 0 && !slices.ContainsFunc(others, func(other string) bool { return c.areSimilarServices(service, other) })
	for dependency := range s.DependsOn {
		isApart = isApart || !c.areSimilarServices(service, dependency)
	}
	mayInheritSigns := !asImage && c.HasImageOf(service, others) // through an anchor
	return isApart && (c.MayBeJob(service) || mayInheritSigns)
}

// areSimilarServices reports whether two services differ only in the number in their names, or run the same in one image.
func (c *Config) areSimilarServices(service, other string) bool {
	if withoutNumber(service) == withoutNumber(other) {
		return true
	}
	return c.HasImageOf(service, []string{other}) && slices.Equal(c.Services[service].ownPrograms().paths, c.Services[other].ownPrograms().paths)
}

func withoutNumber(service string) string { return strings.TrimRight(service, "0123456789-_") }
