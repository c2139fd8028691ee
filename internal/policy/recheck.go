package policy

import (
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Recheck checks a verdict's history again, with these values for Paths, Promise and Allowed in its
// checker.Options. It is needed when a policy asks something that the verdict does not answer:
// whether some paths keep a level together, or whether a level holds apart from allowed anomalies.
type Recheck func(paths []string, level verdicts.Level, allowed []verdicts.Kind) (*verdicts.Verdict, error)

// errNoHistory is the reason why a question stays undecided if the caller has given no Recheck function.
var errNoHistory = errors.New("that takes the history, and only its verdict is at hand")

// recheckWithLevel returns a set's results from a check in which a level is required, as --require would do it.
//
// One check of the whole history gives the results for all single paths, so that check is tried first, and cached. A set
// is checked by itself only if that check has no result for exactly its paths.
func (j *judge) recheckWithLevel(set *readSet, level verdicts.Level) (*readSet, error) {
	if j.Recheck != nil && j.setsByLevel[level] == nil {
		v, err := j.Recheck(nil, level, nil)
		if err != nil {
			return nil, err
		}
		j.setsByLevel[level], _ = readSetsOf(v)
	}
	for _, found := range j.setsByLevel[level] {
		if slices.Equal(found.paths, set.paths) {
			return found, nil
		}
	}
	return j.recheckPaths(set.paths, level, nil)
}

// recheckPaths runs the checker again on the reads of the paths as one history, ignoring the
// allowed kinds of anomalies. It fails if the caller has given no Recheck function.
func (j *judge) recheckPaths(readPaths []string, level verdicts.Level, allowed []verdicts.Kind) (*readSet, error) {
	if j.Recheck == nil {
		return nil, errNoHistory
	}
	v, err := j.Recheck(readPaths, level, allowed)
	if err != nil {
		return nil, err
	}
	alone, _ := readSetsOf(v)
	return alone[0], nil
}
