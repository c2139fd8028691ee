package histories

// A Code names the reason for a warning, a doubt or an error. Programs should act on codes, which
// stay the same from release to release. Texts may change.
type Code string

// The codes of warnings about reading a history. The codes for checks and runs are in package
// checker.
const (
	CodeCutOff        Code = "cut-off"
	CodeMiscounted    Code = "miscounted"
	CodeNoProcess     Code = "no-process"
	CodeLooksKeyed    Code = "looks-keyed"
	CodeTimeBackwards Code = "time-backwards"
	CodeProcessReused Code = "process-reused"
	CodeOtherAnswer   Code = "other-answer"
	CodeStrayInfo     Code = "stray-info"
	CodeNotFinal      Code = "not-final"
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
	Text string `json:"text"`
}

// Texts returns the text of each note.
func Texts(notes []Note) (texts []string) {
	for _, n := range notes {
		texts = append(texts, n.Text)
	}
	return texts
}
