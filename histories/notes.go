package histories

// A Code names the reason for a warning, a doubt or an error. Programs should act on codes, which
// stay the same from release to release. Texts may change.
type Code string

// The codes of warnings about reading a history. The codes for checks and runs are in package
// checker.
const (
	CodeCutOff        Code = "cut-off"        // The file ends early, or may have been cut off. Everything before the cut was read.
	CodeMiscounted    Code = "miscounted"     // The closing line of the file gives another number of events than the file has.
	CodeNoProcess     Code = "no-process"     // No event names a process, so all events count as those of one client.
	CodeLooksKeyed    Code = "looks-keyed"    // Every value looks like a pair of a key and a value.
	CodeTimeBackwards Code = "time-backwards" // Some timestamps run backwards. The order of the events was used instead.
	CodeProcessReused Code = "process-reused" // A process went on after an unknown outcome. From there it counts as a new process.
	CodeOtherAnswer   Code = "other-answer"   // A write completed with another value than it was invoked with. The invoked value counts as written.
	CodeStrayInfo     Code = "stray-info"     // A process reported an unknown outcome although it had invoked nothing. The event was ignored.
	CodeNotFinal      Code = "not-final"      // Some reads are marked as final, but count as ordinary reads because ordinary reads follow them.
	// CodeNoRealTime marks a history in which only the order of each client's own operations is
	// known. Checks then cannot decide a consistency level that depends on real time, such as
	// linearizability.
	CodeNoRealTime Code = "no-real-time"
	// CodeInconclusiveLog marks a history whose source shows a sign of a fault that no event can
	// express. A check of it may fail, but never passes.
	CodeInconclusiveLog Code = "inconclusive-log"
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
