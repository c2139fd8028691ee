package folders

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"regexp"
)

// This file finds operations anywhere in a text, whatever its format and whatever precedes them. It
// only tells whether a text may be a history. Package formats decides what it means.

// role is what a field tells about an operation.
type role int

const (
	clientRole role = iota
	functionRole
	callRole
	returnRole
	numberRole // one of the other fields holds a number, as it does in data but not in source code
	roles
)

// fieldRoles has the first words of the names of fields: "start" stands for start_ms and startTime too.
var fieldRoles = map[string]role{
	"client": clientRole, "clientid": clientRole, "process": clientRole, "thread": clientRole, "worker": clientRole,
	"f": functionRole, "op": functionRole, "operation": functionRole, "function": functionRole, "kind": functionRole,
	"input": functionRole, "action": functionRole, "cmd": functionRole, "command": functionRole,
	"call": callRole, "called": callRole, "invoke": callRole, "invoked": callRole, "invocation": callRole,
	"start": callRole, "started": callRole, "begin": callRole, "t0": callRole,
	"return": returnRole, "returned": returnRole, "end": returnRole, "ended": returnRole, "finish": returnRole,
	"finished": returnRole, "complete": returnRole, "completed": returnRole, "t1": returnRole,
}

// recordBytes is how far apart the fields of one record may be. A record may span lines.
const recordBytes = 400

// operationFinder looks for a record that names a function, a call, and a client or a return:
//
//	{"client": 1, "op": "put", "start_ms": 10, "end_ms": 20}
//	{:process 1, :type :invoke, :f :write}
//	client,op,key,value,start,end
type operationFinder struct {
	position int64
	expires  [roles]int64 // the position up to which each role counts as seen
	// functions has the functions that the rows of a table had, by their column.
	functions map[int]function
}

// function is a set of the two kinds of function.
type function uint8

const (
	reading function = 1 << iota
	writing
)

var functionWords = map[string]function{
	"get": reading, "read": reading, "put": writing, "set": writing, "write": writing, "cas": writing, "add": writing, "incr": writing, "append": writing,
}

// seeRow reports whether a line completes a table of operations, whatever its header says: its rows have
// at least two numbers, and one of its columns has both reads and writes.
func (f *operationFinder) seeRow(line []byte) bool {
	if len(line) >= recordBytes {
		return false
	}
	column := 0
	numbers := 0
	found := -1
	var kind function
	for cell := range bytes.FieldsFuncSeq(line, func(c rune) bool { return c == ',' || c == ';' || c == '|' || c == '\t' }) {
		cell = bytes.Trim(cell, "\" \r\n")
		if len(cell) > 0 && isDigit(cell[0]) {
			numbers++
		} else if len(cell) <= len("append") && kind == 0 {
			kind = functionWords[string(bytes.ToLower(cell))]
			found = column
		}
		column++
	}
	if kind == 0 || numbers < 2 {
		return false
	}
	if f.functions == nil {
		f.functions = map[int]function{}
	}
	f.functions[found] |= kind
	return f.functions[found] == reading|writing
}

// scanLine looks at the next line, and reports whether it completes an operation.
func (f *operationFinder) scanLine(line []byte) bool {
	if isTextEvent(line) || f.seeRow(line) {
		return true
	}
	isHeader := len(line) < recordBytes && bytes.IndexByte(line, ':') < 0 && bytes.ContainsAny(line, ",;|\t") && header.Match(line)
	for from := 0; from < len(line); from++ {
		if !isLetter(line[from]) {
			continue
		}
		to := from
		for to < len(line) && isNamePart(line[to]) {
			to++
		}
		if isHeader || isField(line, from, to) {
			if f.noteField(line[from:to], f.position+int64(to), isHeader || holdsNumber(line[to:])) {
				return true
			}
		}
		from = to
	}
	f.position += int64(len(line))
	return false
}

// noteField notes a name at a position, and reports whether it completes an operation.
func (f *operationFinder) noteField(name []byte, position int64, number bool) bool {
	var buffer [16]byte
	r, known := fieldRoles[string(firstWord(buffer[:0], name))]
	if !known {
		return false
	}
	f.expires[r] = position + recordBytes
	if number {
		f.expires[numberRole] = position + recordBytes
	}
	seen := func(r role) bool { return position < f.expires[r] }
	return seen(functionRole) && seen(callRole) && seen(numberRole) && (seen(clientRole) || seen(returnRole))
}

// firstWord appends the first word of a name in lower case, such as start for StartTime and START_MS.
func firstWord(word, name []byte) []byte {
	const lower = 'a' - 'A'
	for i, c := range name {
		nextWord := i > 0 && isLetter(c) && c < 'a' && name[i-1] >= 'a'
		if c == '_' || c == '-' || nextWord || len(word) == cap(word) {
			break
		}
		if isLetter(c) {
			c |= lower
		}
		word = append(word, c)
	}
	return word
}

// isField reports whether a word is marked as a name: "word", :word, word: or word=.
func isField(line []byte, from, to int) bool {
	var before, after byte
	if from > 0 {
		before = line[from-1]
	}
	if to < len(line) {
		after = line[to]
	}
	quoted := (before == '"' || before == '\'') && (after == before || after == '\\')
	return quoted || before == ':' || after == ':' || after == '='
}

// holdsNumber reports whether what follows the name of a field is a number.
func holdsNumber(rest []byte) bool {
	rest = bytes.TrimLeft(rest, `"'\:= `)
	return len(rest) > 0 && isDigit(rest[0])
}

func isLetter(c byte) bool   { return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') }
func isDigit(c byte) bool    { return '0' <= c && c <= '9' }
func isNamePart(c byte) bool { return isLetter(c) || isDigit(c) || c == '_' || c == '-' }

var textEvent = regexp.MustCompile(`\d\s+:invoke\s+\S`)

// isTextEvent reports whether a line has an invocation as Jepsen logs it: 3 :invoke :read nil.
func isTextEvent(line []byte) bool {
	return bytes.Contains(line, []byte(":invoke")) && textEvent.Match(line)
}

// hasOperations reports whether a text has something like an operation.
func hasOperations(text []byte) bool {
	found, _ := findLine(bytes.NewReader(text), new(operationFinder).scanLine) // reading from memory does not fail
	return found
}

// findLine reads a text until a line matches. A long line is passed in pieces.
func findLine(text io.Reader, matches func(line []byte) bool) (bool, error) {
	lines := bufio.NewReaderSize(text, headBytes)
	for {
		line, err := lines.ReadSlice('\n')
		switch {
		case matches(line):
			return true, nil
		case errors.Is(err, io.EOF):
			return false, nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return false, err
		}
	}
}
