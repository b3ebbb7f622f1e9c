package grains

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"example.com/raftactor/internal/platform/printable"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/wire/grainadmin"
)

// A grainPrinter shows grains and messages. Their texts come from the program's users, so it
// escapes line breaks in them.
type grainPrinter struct {
	*print.Printer
	isJSON bool
}

func (out grainPrinter) list(p *partitions, i grainadmin.Inspection, pages pageFlags) error {
	rows := 0
	next, err := p.list(i, pages, func(r grainadmin.Report) {
		rows += len(r.Grains) + len(r.Messages)
		out.report(r)
	})
	isEmpty := rows == 0 && err == nil && i.Identity == nil && pages.After == ""
	switch {
	case isEmpty && i.Kind != "":
		out.Note("found nothing of the kind %q, in exactly this spelling", i.Kind)
	case isEmpty:
		out.Note("found nothing")
	case next == "":
	case out.isJSON:
		out.Line(`{"after":%q}`, next)
	case out.Flush() == nil:
		out.Note("there may be more: repeat the command with --after %s, or with --limit 0", next)
	}
	return err
}

// plan prints a dry run.
func (out grainPrinter) plan(r grainadmin.Report, err error, action string) error {
	return out.outcome(r, err,
		"Nothing has been changed. To "+action+", repeat the command with --yes.")
}

// outcome prints the grain or the message in r, and then sentence. If err is not nil, it only
// returns err.
func (out grainPrinter) outcome(r grainadmin.Report, err error, sentence string) error {
	if err != nil {
		return err
	}
	if out.report(r); out.isJSON {
		out.Note("%s", sentence)
	} else {
		out.Line("%s", sentence)
	}
	return nil
}

func (out grainPrinter) report(r grainadmin.Report) {
	for _, g := range r.Grains {
		out.grain(g)
	}
	for _, m := range r.Messages {
		out.message(m)
	}
}

func (out grainPrinter) grain(g grainadmin.Grain) {
	var state bytes.Buffer
	_ = json.Compact(&state, g.Stored) // it stays empty unless the state is JSON
	if out.isJSON {
		line, _ := json.Marshal(struct {
			grainadmin.Grain
			State json.RawMessage `json:"state,omitempty"`
		}{g, state.Bytes()})
		out.Line("%s", line)
		return
	}
	out.Line("%s %q: %s", printable.Line(g.Kind), g.Identity, print.Count(g.StateBytes, "byte"))
	if g.Problem != "" {
		out.Line("  problem: %s", printable.Line(g.Problem))
	}
	if state.Len() > 0 {
		out.Line("  state: %s", &state)
	} else if len(g.Stored) > 0 {
		out.Line("  state: %s", describeBinary(g.Stored))
	}
}

// describeBinary shows protobuf by the numbers of its fields, and other bytes in quotes.
func describeBinary(data []byte) string {
	if m := new(emptypb.Empty); proto.Unmarshal(data, m) == nil {
		return printable.Line(prototext.MarshalOptions{}.Format(m))
	}
	return strconv.Quote(string(data))
}

func (out grainPrinter) message(m grainadmin.Message) {
	if out.isJSON {
		line, _ := json.Marshal(m) // cannot fail: Due was decoded from JSON
		out.Line("%s", line)
		return
	}
	line := fmt.Sprintf("%s %s %q: %s{%s}, due %s", m.ID, m.Kind, m.Identity, m.Type, m.Text,
		m.Due.UTC().Format(time.RFC3339))
	if m.Reminder != "" {
		line += fmt.Sprintf(", reminder %q", m.Reminder)
	}
	if m.PeriodMs > 0 {
		line += fmt.Sprint(" every ", time.Duration(m.PeriodMs)*time.Millisecond)
	}
	if m.RunningMs > 0 {
		line += fmt.Sprint(", in its turn for ", time.Duration(m.RunningMs)*time.Millisecond)
	}
	if m.Failures > 0 {
		line += fmt.Sprintf(", %s: %s", print.Count(int(m.Failures), "failure"), m.Cause)
	}
	out.Line("%s", printable.Line(line))
}
