package histories

import "bytes"

// columns records where events are in the lines of a text: at the start, as in
// history.txt, or after a certain word, as in a log. A line that looks like an event
// there but cannot be read is a damaged event. Skipping it would mean judging an
// incomplete history.
type columns struct {
	first  bool                   // events start their lines
	behind map[string]bool        // the words before events, without their digits
	early  map[string]*InputError // damaged events, if events stand there
	word   []byte                 // scratch
}

// mostEarly limits how many places are remembered before the first event.
const mostEarly = 100

// event records an event, with the text before it on its line. The error is about an
// earlier line.
func (c *columns) event(before []byte) error {
	if c.behind == nil {
		c.behind = make(map[string]bool)
		c.first = len(before) == 0
	}
	word := c.place(before)
	if c.behind[string(word)] {
		return nil
	}
	c.behind[string(word)] = true
	if e := c.early[string(word)]; e != nil {
		return e
	}
	return nil
}

// other checks a line that contains no event, but may continue the error text at the end
// of the last one. It returns an error if the line should contain an event.
func (c *columns) other(line []byte, number int, prose bool) error {
	damaged := func() *InputError {
		return &InputError{Line: number, Message: "expected process, type (:invoke, :ok, :fail or :info), function and value, found " + quoteShort(string(line))}
	}
	words := bytes.Fields(line)
	if line[0] == '[' { // a tuple in brackets, perhaps
		words = bytes.Fields(bytes.Trim(line, "[]"))
	}
	for i := range words {
		if !likeEvent(words[i:]) {
			continue
		}
		var before []byte
		if i > 0 {
			before = words[i-1]
		}
		word := c.place(before)
		if c.behind[string(word)] {
			return damaged()
		}
		if c.early == nil {
			c.early = make(map[string]*InputError)
		}
		if c.early[string(word)] == nil && len(c.early) < mostEarly {
			c.early[string(word)] = damaged()
		}
	}
	if c.first && !prose {
		return damaged()
	}
	return nil
}

// place returns the last word of a text with each number replaced by 0, since times and
// thread numbers differ from line to line.
func (c *columns) place(text []byte) []byte {
	text = bytes.TrimRight(text, " \t")
	text = text[bytes.LastIndexAny(text, " \t")+1:]
	c.word = c.word[:0]
	for _, b := range text {
		if b < '0' || b > '9' {
			c.word = append(c.word, b)
		} else if n := len(c.word); n == 0 || c.word[n-1] != '0' {
			c.word = append(c.word, '0')
		}
	}
	return c.word
}

// likeEvent reports whether words begin like an event: process, type and function, with
// one of the three missing or damaged.
func likeEvent(words [][]byte) bool {
	if len(words) < 2 {
		return false
	}
	third := len(words) > 2 && isKeyword(words[2])
	switch first, second := words[0], words[1]; {
	case first[0] >= '0' && first[0] <= '9', string(first) == ":nemesis":
		return third || isKeyword(second) || isTypeWord(second)
	case string(first) == ":type": // from a printed map
		return false
	case second[0] == ':' && isTypeWord(second):
		return third
	case first[0] == ':' && isTypeWord(first):
		return isKeyword(second)
	}
	return false
}

func isKeyword(word []byte) bool { return word[0] == ':' && isKeywordName(string(word[1:])) }

// isTypeWord reports whether a word names a type of event, however it is written.
func isTypeWord(word []byte) bool {
	for _, t := range textTypes {
		if bytes.EqualFold(bytes.TrimPrefix(word, []byte(":")), []byte(t.name[1:])) {
			return true
		}
	}
	return false
}
