package apply

import "fmt"

// GoString lists the types of the items, for the trace of a test.
func (w *Work) GoString() string {
	text := "work"
	for _, item := range w.Items {
		text += fmt.Sprintf(" %T", item)
	}
	return text
}
