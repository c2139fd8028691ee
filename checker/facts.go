package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// completeFacts adds the facts that are known only after the episodes have been described.
func (v *draft) completeFacts() {
	v.Facts.HasInternalError = v.hasInternalError
	for _, path := range v.paths {
		v.Facts.HasInternalError = v.Facts.HasInternalError || path.hasInternalError
	}
	v.Facts.AddEpisodes(slices.Concat(v.RankedEpisodes(nil), v.omittedEpisodes))
	// The system's own log shows which writes of unknown outcome took effect, so the check with it may find more episodes.
	if v.logged != nil {
		v.Facts.AddEpisodes(slices.Concat(v.logged.Episodes, v.logged.omittedEpisodes))
	}
}

// reportInternalError records a panic that was caught.
func (v *draft) reportInternalError(text string) {
	v.hasInternalError = true
	v.Warn(verdicts.CodeInternalError, text)
}
