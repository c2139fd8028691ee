package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func verifyTransactions(c *prepare.Input, found *findings.Path) pathCertificate {
	checked := pathCertificate{history: c.History}
	if found.Levels[verdicts.Linearizable] != verdicts.Holds && found.Levels[verdicts.OrderedLag] == verdicts.Holds {
		checked.claims = append(checked.claims, claim{about: verdicts.AboutLevel})
	}
	return checked
}
