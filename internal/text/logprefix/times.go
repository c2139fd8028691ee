package logprefix

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A Time is a time as a line has it.
type Time struct {
	// Text is set if the time is complete: ISO 8601, or a number of seconds.
	Text string
	// Otherwise these are its parts. A time of day has only a clock and perhaps a zone, and syslog adds a month and a day.
	year, month, day int
	clock, zone      string
	// suitsJournal is set if journalctl has this form.
	suitsJournal bool
}

const (
	clockGroup = `(?P<clock>\d?\d:\d\d:\d\d(?:[.,]\d+)?)`
	weekday    = `(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun),? `
	monthGroup = `(?P<month>Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)`
	anyZone    = `(?P<zone>[A-Z]{3,5}|[+-]\d\d(?::?\d\d)?)`
	plainZone  = `(?P<zone>Z| UTC| ?[+-]\d\d:?\d\d)?`
)

type timeForm struct {
	*regexp.Regexp
	suitsJournal bool
}

// timeForms has the forms of times other than those of cutISOTime.
var timeForms = sync.OnceValue(func() []timeForm {
	form := func(text string, suitsJournal bool) timeForm {
		return timeForm{regexp.MustCompile(`^` + text), suitsJournal}
	}
	return []timeForm{
		form(clockGroup+plainZone, false),
		form(`(?P<month>\d\d)(?P<day>\d\d) `+clockGroup, false), // klog, after its level
		form(weekday+`(?P<year>\d{4})-(?P<month>\d\d)-(?P<day>\d\d) `+clockGroup+` `+anyZone, true),
		form(weekday+monthGroup+` +(?P<day>\d\d?) `+clockGroup+`(?: `+anyZone+`)? (?P<year>\d{4})`, false), // date
		form(monthGroup+` +(?P<day>\d\d?) `+clockGroup, true),
		form(`(?P<day>\d\d?)[ /-]`+monthGroup+`[ /-](?P<year>\d{4})[ :]`+clockGroup+plainZone, false), // Redis and Apache
		form(`(?P<minutes>\d\d?:\d\d\.\d+)`, false),                                                   // since the start
		form(`(?P<text>\d+\.\d{6})`, true),
		form(`(?P<text>1\d{9}(?:\.\d+|\d{3})?|\d+\.\d{3}s?)`, false),
	}
})

// cutTime returns the time that a text begins with, and its length. That is 0 if there is none.
func cutTime(text string) (t Time, length int) {
	if t, length = cutISOTime(text); length > 0 || text == "" {
		return t, length
	}
	beginsWithName := len(text) > len("Jan") && isUpper(text[0]) && (text[3] == ' ' || text[3] == ',')
	afterDigits := strings.TrimLeft(text, "0123456789")
	isCellOfRow := strings.HasPrefix(afterDigits, ",") || strings.HasPrefix(afterDigits, ";") // which saves trying all forms
	if (!isDigit(text[0]) && !beginsWithName) || isCellOfRow {
		return t, 0
	}
	for _, form := range timeForms() {
		found := form.FindStringSubmatch(text)
		if found == nil || !endsWord(text[len(found[0]):]) {
			continue
		}
		t.suitsJournal = form.suitsJournal
		for i, name := range form.SubexpNames() {
			t.setPart(name, found[i])
		}
		return t, len(found[0])
	}
	return t, 0
}

// cutISOTime is cutTime for the form that most logs have. It needs no regular expression, which takes several times as long.
func cutISOTime(text string) (t Time, length int) {
	length = lengthOfShape(text, "0000-00-00T00:00:00", "0000-00-00 00:00:00", "0000/00/00 00:00:00")
	if length == 0 {
		return t, 0
	}
	if lengthOfShape(text[length:], ".0", ",0") > 0 {
		length = len(text) - len(strings.TrimLeft(text[length+1:], "0123456789"))
	}
	length += lengthOfShape(text[length:], "Z", "+00:00", "-00:00", "+0000", "-0000", " +0000", " -0000", " +00:00", " -00:00", " UTC")
	if !endsWord(text[length:]) {
		return t, 0
	}
	return Time{Text: strings.Replace(text[:length], "/", "-", 2), suitsJournal: text[10] == 'T'}, length
}

// lengthOfShape returns the length of the first shape that a text begins with, or 0. In a shape, 0 is any digit.
func lengthOfShape(text string, shapes ...string) int {
	for _, shape := range shapes {
		n := 0
		for n < min(len(shape), len(text)) && (text[n] == shape[n] || (shape[n] == '0' && isDigit(text[n]))) {
			n++
		}
		if n == len(shape) {
			return n
		}
	}
	return 0
}

func (t *Time) setPart(name, text string) {
	switch name {
	case "text":
		t.Text = text
	case "minutes":
		t.Text = strings.Replace(text, ":", "m", 1) + "s"
	case "year":
		t.year, _ = strconv.Atoi(text)
	case "month":
		if at := strings.Index("JanFebMarAprMayJunJulAugSepOctNovDec", text); at >= 0 {
			t.month = at/len("Jan") + 1
		} else {
			t.month, _ = strconv.Atoi(text)
		}
	case "day":
		t.day, _ = strconv.Atoi(text)
	case "clock":
		t.clock = text
		if text[1] == ':' {
			t.clock = "0" + text
		}
	case "zone":
		t.zone = strings.TrimSpace(text)
		if t.zone != "" && isUpper(t.zone[0]) {
			t.zone = offsetsOfZones[t.zone]
		}
	}
}

// offsetsOfZones has zones with summer time, at whose end the clock goes back. Other zones count as UTC, which keeps
// the order of their times.
var offsetsOfZones = map[string]string{
	"BST": "+01:00", "WEST": "+01:00", "CET": "+01:00", "CEST": "+02:00", "EET": "+02:00", "EEST": "+03:00", "AEST": "+10:00", "AEDT": "+11:00",
	"EST": "-05:00", "EDT": "-04:00", "CST": "-06:00", "CDT": "-05:00", "MST": "-07:00", "MDT": "-06:00", "PST": "-08:00", "PDT": "-07:00",
}

// ParseTime reports whether a whole text is a time, and returns it.
func ParseTime(text string) (Time, bool) {
	t, length := cutTime(text)
	return t, length > 0 && length == len(text)
}

// A Calendar places the times that lack a year or a date, for all files of one history. The zero value is ready.
type Calendar struct {
	// These are the first such times in any file. Each file begins near them.
	firstWithDay, firstWithoutDay time.Time
	hasLeapDay                    bool
}

// HasLeapDay reports whether some time without a year was on February 29. A nil calendar has none.
func (c *Calendar) HasLeapDay() bool { return c != nil && c.hasLeapDay }

// A Clock completes the times of one file. Each gets the year or the date that is nearest to the previous one, so a
// log may cross New Year or midnight, and its lines need not be in order.
type Clock struct {
	calendar                            *Calendar
	previousWithDay, previousWithoutDay time.Time
}

// NewClock returns the clock for one file. A nil calendar is not shared with other files.
func (c *Calendar) NewClock() *Clock { return &Clock{calendar: cmp.Or(c, new(Calendar))} }

// assumedYear has no leap day, and nor have the years before and after it.
const assumedYear = 2022

// Complete returns a time as ISO 8601, or as a number.
func (c *Clock) Complete(t Time) string {
	if t.Text != "" {
		return t.Text
	}
	hour, _ := strconv.Atoi(t.clock[:2])
	var date time.Time
	switch {
	case t.year != 0:
		date = time.Date(t.year, time.Month(t.month), t.day, 0, 0, 0, 0, time.UTC)
	case t.month != 0:
		date = nearest(&c.calendar.firstWithDay, &c.previousWithDay, func(near time.Time, step int) time.Time {
			return time.Date(near.Year()+step, time.Month(t.month), t.day, 0, 0, 0, 0, time.UTC)
		})
		// In a year without it, February 29 is taken for March 1, so the days after it must move too.
		c.calendar.hasLeapDay = c.calendar.hasLeapDay || (t.month == 2 && t.day == 29)
		if c.calendar.hasLeapDay && t.month > 2 {
			date = date.AddDate(0, 0, 1)
		}
	default:
		date = nearest(&c.calendar.firstWithoutDay, &c.previousWithoutDay, func(near time.Time, step int) time.Time {
			return time.Date(near.Year(), near.Month(), near.Day()+step, hour, 0, 0, 0, time.UTC)
		})
	}
	return date.Format("2006-01-02T") + t.clock + t.zone
}

// nearest returns the candidate that is nearest to the previous time, and remembers it. A candidate lies some steps,
// which are years or days, from a given time.
func nearest(first, previous *time.Time, candidate func(near time.Time, step int) time.Time) time.Time {
	if first.IsZero() {
		*first = candidate(time.Date(assumedYear, time.January, 1, 0, 0, 0, 0, time.UTC), 0)
	}
	near := cmp.Or(*previous, *first)
	candidates := []time.Time{candidate(near, 1), candidate(near, 0), candidate(near, -1)}
	*previous = slices.MinFunc(candidates, func(a, b time.Time) int { return cmp.Compare(a.Sub(near).Abs(), b.Sub(near).Abs()) })
	return *previous
}
