package histories

import "io"

// WriteEvents writes a whole history as JSONL.
func WriteEvents(to io.Writer, events []Event) error {
	w, err := NewWriter(to, JSONL)
	if err != nil {
		return err
	}
	for i := range events {
		if err := w.Write(&events[i]); err != nil {
			return err
		}
	}
	return w.Close()
}
