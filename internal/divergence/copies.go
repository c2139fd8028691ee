package divergence

// Copies is a table that shows how copies of the same data came to disagree. A copy is what one
// node returns on one read path. The rows ([Lane]) are the writes and some copies, and the columns
// ([Moment]) are the few points in time that matter. The table has every read and write of a
// [Story] and of its proof, and nothing that was not observed.
type Copies struct {
	Moments []Moment `json:"moments"` // The columns of the table.
	// Lanes are the rows of the table. They begin with the rows of the writes. All rows of one copy are adjacent.
	Lanes []Lane `json:"lanes"`
}

// Moment is a column of the table. Moments are in the order of the history.
type Moment struct {
	// Label is the time of the moment, or its position if the history has no times.
	Label string `json:"label"`
	// Event is what happened then besides reads and writes, such as "c3 was killed".
	Event string `json:"event,omitempty"`
	// IsOptional is set if the contradiction can be seen without this moment.
	IsOptional bool `json:"optional,omitempty"`
}

// Lane is a row of the table: one key of one copy, or the writes to one key.
type Lane struct {
	// Name is the name of the node or client. For writes it says where they were recorded.
	Name string `json:"name"`
	// Part says which of the node's copies this is, such as "broker's cache".
	Part string `json:"part,omitempty"`
	// OfWrites is set if the row shows the writes to a key, and not the reads of a copy.
	OfWrites bool `json:"of_writes,omitempty"`
	// Key is the name of the key. It is empty if the history has only one.
	Key string `json:"key,omitempty"`
	// Cells has one cell for each of the table's Copies.Moments.
	Cells []Cell `json:"cells"`
}

// Cell shows the last value that a copy returned since the previous moment. In a row of writes, it
// shows the newest write so far.
type Cell struct {
	// Text is the value in words. It is empty if the copy gave no answer.
	Text string `json:"text,omitempty"`
	// Index is the position of the operation's invocation in the history.
	Index *int `json:"index,omitempty"`
	// Earlier is the time of the response, if that differs from the label of its moment.
	Earlier string `json:"earlier,omitempty"`
	Mark    Mark   `json:"mark,omitempty"`
	// Note says in a few words what the cell shows, such as "went back".
	Note string `json:"note,omitempty"`
	// State is set if a fault was in force on the node.
	State State `json:"state,omitempty"`
	// RecordsBehind is how many records of a metadata log the answer lacked at least, if it had an offset.
	RecordsBehind *int64 `json:"records_behind,omitempty"`
}

// Mark says what a cell means for the story. A cell without a mark only gives context.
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
	Dead   State = "dead"    // The node had been killed.
	Paused State = "paused"  // The node was paused.
	CutOff State = "cut off" // The node was cut off from other nodes.
)

// Names has the words that a system uses for the parts of a history, for use in stories and tables.
// Every field is optional.
type Names struct {
	// Keys maps keys to shorter names, such as "stalemate-dnygnv0-11" to "partition 11".
	Keys map[string]string
	// Store names the store in which changes of leader were committed, such as "ZooKeeper". It is
	// set if the history took these changes from that store.
	Store string
	// Paths maps each read path to the copy that it reads, such as "broker's cache".
	Paths map[string]string
	// RegistersAreLogs is set if a register stands for the last message of a log, as of a Kafka partition. Its values are
	// then called messages, and its versions offsets.
	RegistersAreLogs bool
}
