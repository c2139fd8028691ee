package histories

import "slices"

// A Code names the reason for a warning, a doubt or an error. Programs should act on codes, which
// stay the same from release to release. Texts may change.
type Code string

// Doubts about reading a history. A check of such a history may fail, but does not pass. The codes for checks and runs
// are in package checker.
const (
	// CodeTruncated marks a file that ends in the middle of an event, a list or its compressed data, or whose closing line
	// says that it is incomplete. Everything before the cut was read.
	CodeTruncated Code = "truncated"
	// CodeMiscounted marks a file whose closing line gives another number of events than the file has.
	CodeMiscounted Code = "miscounted"
	// CodeInconclusiveLog marks a history whose source shows a sign of a fault that no event can express.
	CodeInconclusiveLog Code = "inconclusive-log"
	// CodeUnusableRecord means that a successful operation lacks the result that its model needs, or that a time cannot be true.
	CodeUnusableRecord Code = "unusable-record"
)

// IsDoubt reports whether a code is one of the doubts about reading a history.
func IsDoubt(code Code) bool {
	return slices.Contains([]Code{CodeTruncated, CodeMiscounted, CodeInconclusiveLog, CodeUnusableRecord}, code)
}

// Warnings about reading a history. Each comment says why a pass is right despite the warning.
const (
	// CodeCutOff marks a file without a closing line or a last line end, which may have been cut off between two events.
	// A pass stands, because all of the file was read, and most tools write complete files in this way.
	CodeCutOff Code = "cut-off"
	// CodeNoProcess marks a history in which no event names a process, so all events count as one client's. A pass
	// stands, because that demands more of the order of the operations, and not less.
	CodeNoProcess Code = "no-process"
	// CodeLooksKeyed marks a history in which every value looks like a pair of a key and a value. A pass stands, because
	// every operation was checked, in the way that the text names. Jepsen writes its keys like this.
	CodeLooksKeyed Code = "looks-keyed"
	// CodeTimeBackwards marks a history in which some timestamps run backwards, so the order of the events was used. A pass
	// stands, because clients that share a file cause small inversions, and times that contradict the order are refused.
	CodeTimeBackwards Code = "time-backwards"
	// CodeProcessReused marks a process that went on after an unknown outcome, and counts as a new one from there. A pass
	// stands, because its earlier request may still take effect, so no system promises an order across that point.
	CodeProcessReused Code = "process-reused"
	// CodeOtherAnswer marks a write that completed with another value than it was invoked with. A pass stands, because the
	// reads agree with the invoked value, so the other was only a response such as "OK".
	CodeOtherAnswer Code = "other-answer"
	// CodeStrayInfo marks an unknown outcome that was ignored, since its process had invoked nothing. A pass stands, because
	// an operation of unknown outcome can only explain a read, and never contradict one.
	CodeStrayInfo Code = "stray-info"
	// CodeNotFinal marks final reads that count as ordinary ones, since ordinary reads follow them. A pass stands, because
	// they were checked like any read, and the later reads show the newer state.
	CodeNotFinal Code = "not-final"
	// CodeNoRealTime marks a history in which only the order of each client's own operations is known. A pass stands,
	// because levels that depend on real time, such as linearizability, are undecided, and the others do not need it.
	CodeNoRealTime Code = "no-real-time"
)

// A Note is a warning or a doubt, with its code. A doubt is a reason why a pass cannot be trusted.
type Note struct {
	Code Code   `json:"code"`
	Text string `json:"text"` // The warning or doubt in words.
}

// Texts returns the text of each note.
func Texts(notes []Note) (texts []string) {
	for _, n := range notes {
		texts = append(texts, n.Text)
	}
	return texts
}
