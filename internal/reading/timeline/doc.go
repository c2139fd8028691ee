// Package timeline orders the events of one or more files by their times.
package timeline
