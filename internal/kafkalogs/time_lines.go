package kafkalogs

import (
	"strconv"
	"strings"
	"time"
)

// dateLayouts are what date prints in the C and English locales, and with the options -R, -Iseconds and +'%F %T'.
var dateLayouts = []string{
	"Mon Jan 2 15:04:05 MST 2006", "Mon Jan 2 03:04:05 PM MST 2006", "Mon 2 Jan 15:04:05 MST 2006", "Mon 2 Jan 2006 15:04:05 MST", "Mon 2 Jan 2006 03:04:05 PM MST",
	time.RFC1123Z, time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05", time.DateTime, "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05 MST",
}

// maxTimeLineLength leaves room for a date and some decoration.
const maxTimeLineLength = 100

// unixSeconds matches the output of date +%s from 2014 to 2039.
var unixSeconds = lazyRegexp(`^(?:1[4-9]|2[01])\d{8}$`)

// parseTimeLine returns the time in a line that has nothing else, apart from decoration as in "== 2026-03-02 10:00:00 ==".
func parseTimeLine(text string) (at time.Time, isTime bool) {
	if len(text) > maxTimeLineLength {
		return time.Time{}, false
	}
	text = strings.Trim(text, "-=#*>[] \t")
	if unixSeconds().MatchString(text) {
		seconds, err := strconv.ParseInt(text, 10, 64)
		return time.Unix(seconds, 0).UTC(), err == nil
	}
	if strings.Count(text, ":") < 2 {
		return time.Time{}, false
	}
	text = strings.Join(strings.Fields(text), " ")
	for _, layout := range dateLayouts {
		// In UTC, the result does not depend on which abbreviations the local time zone knows.
		if at, err := time.ParseInLocation(layout, text, time.UTC); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}
