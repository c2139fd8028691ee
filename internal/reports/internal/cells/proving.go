package cells

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Table is the copies of an episode, or a part of them.
type Table struct {
	*divergence.Copies
	// Omitted counts the cells of the full table that this one lacks.
	Omitted int
}

// Explanation says how to read the table, and what it leaves out.
func (t Table) Explanation() string {
	if t.Omitted == 0 {
		return Explanation
	}
	return "These are the writes and answers that prove the story. The full table in the HTML report has " + english.Count(t.Omitted, "more cell") + "."
}

// Proving returns the cells that prove the story of an episode, which must have copies. The full table of a story about two
// keys can have 80 cells, of which six matter. A table of mere lag stays whole, since it shows how far each copy is behind.
func Proving(e *verdicts.Episode) Table {
	whole := Table{Copies: e.Copies}
	if !e.Divergence.IsTold() && !e.Diverges() {
		return whole
	}
	cited := citedOperations(e)
	isProof := func(cell divergence.Cell) bool {
		return cell.Mark == divergence.Wrong || (cell.Mark != "" && cell.Index != nil && cited[*cell.Index])
	}
	part := withoutOptionalMoments(e.Copies)
	part.Lanes = slices.DeleteFunc(part.Lanes, func(lane divergence.Lane) bool { return !slices.ContainsFunc(lane.Cells, isProof) })
	for _, lane := range part.Lanes {
		clearContext(lane, isProof)
	}
	omitted := Count(e.Copies) - Count(part)
	if omitted == 0 || len(part.Lanes) == 0 {
		return whole
	}
	return Table{Copies: part, Omitted: omitted}
}

// citedOperations returns the positions of the operations that a story names, or else of its proof.
func citedOperations(e *verdicts.Episode) map[int]bool {
	cited := map[int]bool{}
	if e.Divergence != nil {
		for _, fact := range e.Divergence.Facts {
			cited[fact.Index] = true
		}
	}
	if !e.Divergence.IsTold() && e.Proof != nil {
		for _, op := range e.Proof.Witness {
			cited[op.Index] = true
		}
	}
	return cited
}

// withoutOptionalMoments returns a copy. An optional moment may say that the system had settled, which is still true at the next one.
func withoutOptionalMoments(c *divergence.Copies) *divergence.Copies {
	moments := slices.Clone(c.Moments)
	var necessary []int
	skippedEvent := ""
	for n, moment := range moments {
		if moment.IsOptional {
			skippedEvent = cmp.Or(moment.Event, skippedEvent)
			continue
		}
		if moment.Event == "" {
			moments[n].Event = skippedEvent
			skippedEvent = ""
		}
		necessary = append(necessary, n)
	}
	return At(&divergence.Copies{Moments: moments, Lanes: c.Lanes}, necessary)
}

// At returns the table of some moments, without the lanes that are empty then.
func At(c *divergence.Copies, moments []int) *divergence.Copies {
	part := &divergence.Copies{Moments: pick(c.Moments, moments)}
	for _, lane := range c.Lanes {
		lane.Cells = pick(lane.Cells, moments)
		if slices.ContainsFunc(lane.Cells, func(c divergence.Cell) bool { return c.Text != "" || c.State != "" }) {
			part.Lanes = append(part.Lanes, lane)
		}
	}
	return part
}

func pick[T divergence.Moment | divergence.Cell](all []T, indexes []int) (some []T) {
	for _, n := range indexes {
		some = append(some, all[n])
	}
	return some
}

// clearContext empties the cells of other operations. It keeps the cells which say that a write is
// still the newest, and the sums of a counter, which belong to no operation.
func clearContext(lane divergence.Lane, isProof func(divergence.Cell) bool) {
	for n, cell := range lane.Cells {
		if cell.Index != nil && !isProof(cell) && !ContinuesWrite(lane, n) {
			lane.Cells[n] = divergence.Cell{State: cell.State}
		}
	}
}

// ContinuesWrite reports whether the nth cell of a lane has the same write as the one before.
func ContinuesWrite(lane divergence.Lane, n int) bool {
	if !lane.OfWrites || n == 0 || n == len(lane.Cells) {
		return false
	}
	before := lane.Cells[n-1]
	cell := lane.Cells[n]
	return cell.Mark == "" && cell.Index != nil && before.Index != nil && *cell.Index == *before.Index
}

// Count returns how many cells have a write or an answer of their own.
func Count(c *divergence.Copies) (count int) {
	for _, lane := range c.Lanes {
		for n, cell := range lane.Cells {
			if cell.Text != "" && !ContinuesWrite(lane, n) {
				count++
			}
		}
	}
	return count
}
