package dial

import (
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/raftctl/print"
)

// GroupsAtOnce limits the groups that are changed or copied at a time.
const GroupsAtOnce = 32

// ForEach calls f for the groups, several at a time, and reports the failures. It returns their
// number.
func ForEach(
	out *print.Printer, activity string, groups []GroupStatus, f func(k int) error,
) (failures int) {
	errs, step := make([]error, len(groups)), out.Progress(activity, len(groups))
	parallel.Each(len(groups), GroupsAtOnce, func(k int) {
		defer step()
		if errs[k] = groups[k].Err; errs[k] == nil {
			errs[k] = f(k)
		}
	})
	return reportFailures(out, groups, errs)
}

// reportFailures prints each distinct error once, and returns the number of groups that have one.
func reportFailures(out *print.Printer, groups []GroupStatus, errs []error) (failures int) {
	var texts []string
	names := map[string][]string{} // by text
	for k, err := range errs {
		if err == nil {
			continue
		}
		text := err.Error()
		if names[text] == nil {
			texts = append(texts, text)
		}
		names[text] = append(names[text], groups[k].Name)
		failures++
	}
	for _, text := range texts {
		switch failed := names[text]; len(failed) {
		case 1:
			out.Note("group %q: %s", failed[0], text)
		case len(groups):
			out.Note("all %d groups: %s", len(failed), text)
		default:
			out.Note("groups %q: %s", failed, text)
		}
	}
	return failures
}
