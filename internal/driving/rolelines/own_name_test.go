package rolelines

import (
	"regexp"
	"testing"
)

func TestOwnNameMatchesOnlyTheInstanceItself(t *testing.T) {
	for _, c := range []struct {
		pattern     string
		own, others []string
	}{
		{`leader: ${node}`, []string{"leader: n1", "leader: n1-7f3a"}, []string{"leader: n10", "leader: n1_2"}},
		{`${node} leads`, []string{"n1 leads"}, []string{"xn1 leads", "x_n1 leads"}},
		{`leader: ${node}_`, []string{"leader: n1_7f3a"}, []string{"leader: n10_7f3a", "leader: n1"}},
		{`${node}_\w+ leads`, []string{"n1_7f3a leads"}, []string{"xn1_7f3a leads", "n10_7f3a leads"}},
		{`leader: app_${node}`, []string{"leader: app_n1"}, []string{"leader: app_n10"}},
		{`(?i)leader: host${node}x`, []string{"leader: HOSTn1X"}, []string{"leader: hostn10x"}},
		{`leader: ${node}[_-]`, []string{"leader: n1_7", "leader: n1-7"}, []string{"leader: n10_7"}},
		{`leader: (${node}|me)(_id|@host)`, []string{"leader: n1_id", "leader: n1@host"}, []string{"leader: n10_id"}},
		{`^(app_)?${node}(_\w+)?$`, []string{"n1", "app_n1", "n1_7f3a"}, []string{"n10", "app_n10_7"}},
		{`${node}_+\d leads ${node}`, []string{"n1__7 leads n1"}, []string{"n1_7 leads n10"}},
		{`^(${node}_){2}`, []string{"n1_n1_"}, []string{"n1_n10_"}},
		// These allow any digit next to the name, so only the word boundary keeps n10 out.
		{`leader: ${node}_?`, []string{"leader: n1"}, []string{"leader: n10"}},
		{`leader: ${node}_{0,2}`, []string{"leader: n1"}, []string{"leader: n10"}},
		{`leader: ${node}(_|)`, []string{"leader: n1"}, []string{"leader: n10"}},
		{`leader: ${node}.*_`, []string{"leader: n1 a_b"}, []string{"leader: n10_7"}},
		{`leader: ${node}\w*`, []string{"leader: n1"}, []string{"leader: n10"}},
		{`leader: ${node}[_0-9]`, nil, []string{"leader: n10"}},
		{`_\S*${node} leads`, []string{"_/n1 leads"}, []string{"_xn1 leads"}},
	} {
		if err := CheckPattern(c.pattern); err != nil {
			t.Fatalf("%s: %v", c.pattern, err)
		}
		ofInstance := regexp.MustCompile(withName(c.pattern, "n1"))
		ofAnyInstance := regexp.MustCompile(phraseOf(c.pattern))
		for _, line := range c.own {
			if !ofInstance.MatchString(line) || !ofAnyInstance.MatchString(line) {
				t.Errorf("%s does not match %q", c.pattern, line)
			}
		}
		for _, line := range c.others {
			if ofInstance.MatchString(line) {
				t.Errorf("%s matches %q for n1", c.pattern, line)
			}
		}
	}
}

func TestAnInvalidPatternWithOwnNameIsRefused(t *testing.T) {
	if CheckPattern(`leader (${node}_`) == nil {
		t.Error("a pattern with an open group was accepted")
	}
}
