package divergence

// Copies is a table of what was written, and of what some copies answered, at the few moments that matter. It has every
// read and write of a story and of its proof, and nothing that was not observed.
type Copies struct {
	Moments []Moment `json:"moments"`
	// Lanes begins with those of the writes. The lanes of one copy follow each other.
	Lanes []Lane `json:"lanes"`
}

// Moment is a column of the table. Moments are in the order of the history.
type Moment struct {
	// Label is its time, or its position if the history has no times.
	Label string `json:"label"`
	// Event is what happened then besides reads and writes: c3 was killed.
	Event string `json:"event,omitempty"`
	// IsOptional is set if the contradiction can be seen without this moment.
	IsOptional bool `json:"optional,omitempty"`
}

// Lane is a row of the table: one key of one copy, or the writes to one key.
type Lane struct {
	// Name is that of the node or client. For writes it says where they were recorded.
	Name string `json:"name"`
	// Part says which of the node's copies this is: broker's cache.
	Part     string `json:"part,omitempty"`
	OfWrites bool   `json:"of_writes,omitempty"`
	// Key is the name of the key. It is empty if the history has only one.
	Key string `json:"key,omitempty"`
	// Cells has one for each moment.
	Cells []Cell `json:"cells"`
}

// Cell is the last answer of a copy since the moment before, or the newest write so far.
type Cell struct {
	// Text is the value in words. It is empty if the copy gave no answer.
	Text string `json:"text,omitempty"`
	// Index is the position of the operation's invocation in the history.
	Index *int `json:"index,omitempty"`
	// Earlier is the time of an answer, if that is not the label of its moment.
	Earlier string `json:"earlier,omitempty"`
	Mark    Mark   `json:"mark,omitempty"`
	// Note says in a few words what the cell shows: went back.
	Note string `json:"note,omitempty"`
	// State is set if a fault was in force on the node.
	State State `json:"state,omitempty"`
	// RecordsBehind is how many records of a metadata log the answer lacked at least, if it had an offset.
	RecordsBehind *int64 `json:"records_behind,omitempty"`
}

// Mark says how a cell bears on the story. A cell without one is context.
type Mark string

// The marks.
const (
	// Evidence is an operation of the story or its proof that is not wrong itself.
	Evidence Mark = "evidence"
	// Behind is an answer that lacks the change which the story is about. That alone may be lag.
	Behind Mark = "behind"
	// Wrong is an answer that lag does not explain, or a lost write.
	Wrong Mark = "wrong"
)

// State is what a fault did to a node.
type State string

// The states.
const (
	Dead   State = "dead"
	Paused State = "paused"
	CutOff State = "cut off"
)

// Names says what a system calls the parts of a history. Each may be missing.
type Names struct {
	// Keys has shorter names for keys: partition 11 for stalemate-dnygnv0-11.
	Keys map[string]string
	// Store is where the changes of leaders were committed, if the history has them from there: ZooKeeper.
	Store string
	// Paths says which copy each read path asks: broker's cache.
	Paths map[string]string
}
