package crashimage

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Set has the images of one run. Their ports stay reserved until Release.
type Set struct {
	Source *Source
	Images []*Image
	// Passes counts how often a node has passed each point, at most.
	Passes map[nemesis.CrashPoint]int
	// Failure says why the last image that could not be saved was not.
	Failure error
	// Control was saved while no node was at a point, and no fault was in force.
	Control *Image
}

// Release gives up the ports. s may be nil.
func (s *Set) Release() {
	if s != nil {
		s.Source.Identity.Release()
	}
}

// ControlFor returns the same recovery from the healthy cluster. If that fails too, the crash point is not to blame.
// The servers may keep data outside of their folders, or name these folders in their files.
func (s *Set) ControlFor(r Recovery) Recovery {
	control := *s.Control
	control.Node = r.Node
	control.Minority = r.Minority
	return Recovery{Image: &control, MajorityFirst: r.MajorityFirst}
}

// SetHistory gives each image the events before it for which keep is true. events are all that the run has recorded.
func (s *Set) SetHistory(events []histories.Event, keep func(*histories.Event) bool) {
	if s.Control == nil { // no failure could be judged
		s.Images = nil
		return
	}
	images := append(slices.Clone(s.Images), s.Control)
	slices.SortFunc(images, func(a, b *Image) int { return a.position - b.position })
	var kept []histories.Event
	next := 0
	for _, image := range images {
		for ; next < min(image.position, len(events)); next++ {
			if keep(&events[next]) {
				kept = append(kept, events[next])
			}
		}
		image.History = slices.Clip(kept)
	}
}

// add adds an image of one crash. If an earlier one has the same files, that stands for both crashes from now on.
func (s *Set) add(image *Image) {
	i := slices.IndexFunc(s.Images, image.hasFilesOf)
	if i < 0 {
		s.Images = append(s.Images, image)
		return
	}
	equal := s.Images[i]
	if !slices.Contains(equal.Crashes, image.Crashes[0]) {
		equal.Crashes = append(equal.Crashes, image.Crashes[0])
	}
	if equal.position < image.position { // the files must also have what was acknowledged since, which only this crash shows
		equal.position = image.position
		equal.Pass = image.Pass
		equal.Loss = image.Loss
		at := slices.Index(equal.Crashes, image.Crashes[0])
		equal.Crashes[0], equal.Crashes[at] = equal.Crashes[at], equal.Crashes[0]
	}
}
