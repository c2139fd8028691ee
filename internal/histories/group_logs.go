package histories

import "strings"

const groupSeparator = " for group "

// LogOfGroup returns the name of one consumer group's copy of a log. A group gets such a copy if it lacks a message
// that another group got, because the model log is content if anybody got it.
func LogOfGroup(log, group string) string { return log + groupSeparator + group }

// SplitLogOfGroup is the inverse of LogOfGroup. For any other log, the group is "".
func SplitLogOfGroup(name string) (log, group string) {
	log, group, _ = strings.Cut(name, groupSeparator)
	return log, group
}
