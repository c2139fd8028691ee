package reports

import (
	"fmt"
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// This file keeps a job summary within two limits: the size that GitHub accepts, and the words that fit on one screen.

// roomForEnd is reserved for the sentence on what was left out.
const roomForEnd = 1 << 10

// markdown builds a summary from parts, each of which is written completely or not at
// all.
type markdown struct {
	parts []string
	room  int
	left  int // parts that did not fit
}

func (m *markdown) part(s string) {
	if s = inert.Lines(s); len(s) > m.room {
		m.left++
		return
	}
	m.room -= len(s)
	m.parts = append(m.parts, s)
}

// write ends the summary with how many parts of what kind did not fit, and where to
// find them.
func (m *markdown) write(w io.Writer, parts, where string) error {
	text := strings.Join(m.parts, "")
	if m.left > 0 {
		text += fmt.Sprintf("\n%d %s of this summary are left out, because job summaries have a size limit. %s\n", m.left, parts, where)
	}
	_, err := io.WriteString(w, text)
	return err
}

const endOfFold = "</details>\n\n"

func startOfFold(head string) string { return "<details><summary>" + inline(head) + "</summary>\n\n" }

// fold writes a collapsed section with a heading, a text and, below it, lines without
// changes.
func (m *markdown) fold(head, text, lines string) {
	m.part(startOfFold(head) + inline(text) + "\n\n" + fenced(lines) + endOfFold)
}

// foldParts collapses the parts that write adds. The section is closed even if some of them do not fit.
func (m *markdown) foldParts(head string, write func()) {
	if len(startOfFold(head)+endOfFold) > m.room {
		m.left++
		return
	}
	m.part(startOfFold(head))
	m.room -= len(endOfFold)
	write()
	m.parts = append(m.parts, endOfFold)
}

// fenced returns lines as a block of code, with a fence that they cannot close.
func fenced(lines string) string {
	fence := "```"
	for run := range strings.FieldsFuncSeq(lines, func(r rune) bool { return r != '`' }) {
		fence = max(fence, run+"`")
	}
	return fence + "\n" + lines + fence + "\n\n"
}

// maxWordsOnScreen is how many words a summary shows before the reader unfolds anything.
const maxWordsOnScreen = 300

// signature ends the fold. The command recognizes by it that nobody has added notes to a summary, which it may then replace.
const signature = "Written by stalemate.\n\n"

// priority says in which order sections get room on the screen.
type priority int

const (
	always priority = iota
	essential
	important
	useful
	folded // never on the screen
)

// section is a piece of a summary that is either on the screen or folded away, as a whole.
type section struct {
	priority priority
	write    func(*markdown)
}

// oneScreen writes the sections that fit on a screen, and then the others in one fold. Both keep the given order.
func (m *markdown) oneScreen(sections ...section) {
	const head = "All details"
	rendered := make([]markdown, len(sections))
	for i, s := range sections {
		rendered[i].room = m.room
		s.write(&rendered[i])
		m.left += rendered[i].left
	}
	isShown := make([]bool, len(sections))
	room := maxWordsOnScreen - countWords(head)
	for p := range folded {
		for i, s := range sections {
			if s.priority != p {
				continue
			}
			if words := countWords(rendered[i].parts...); p == always || words <= room {
				isShown[i] = true
				room -= words
			}
		}
	}
	var hidden []string
	for i := range sections {
		if isShown[i] {
			m.addParts(rendered[i].parts)
		} else {
			hidden = append(hidden, rendered[i].parts...)
		}
	}
	if strings.Join(hidden, "") != "" {
		m.foldParts(head, func() { m.addParts(append(hidden, signature)) })
	}
}

func (m *markdown) addParts(parts []string) {
	for _, part := range parts {
		m.part(part)
	}
}

func countWords(texts ...string) (words int) {
	for _, text := range texts {
		words += len(strings.Fields(text))
	}
	return words
}
