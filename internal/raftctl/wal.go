package raftctl

import (
	"bytes"
	"encoding/json"
	"strconv"
	"unicode"
	"unicode/utf8"

	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/persist"
)

type listCommand struct {
	Dir string `arg:"" help:"Directory of the store. It may be in use, a copy, or corrupted."`
}

func (c *listCommand) Run(out *printer) error {
	found, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	out.list(found)
	return out.faults(found)
}

type dumpCommand struct {
	Dir      string `arg:"" help:"Directory of the store. It may be in use, a copy, or corrupted."`
	Group    string `placeholder:"G" help:"List only the records of this group."`
	Commands bool   `help:"Also show the commands, which may be confidential."`
}

func (c *dumpCommand) Run(out *printer) error {
	isKnown := c.Group == ""
	found, err := inspect(c.Dir, func(dir string) (*persist.Inspection, error) {
		return persist.Dump(dir, func(r *persist.RecordInfo) error {
			if command, ok := session.DataOf(r.Entry); ok && c.Commands {
				r.Detail += " " + readable(command)
			}
			if c.Group == "" || r.Member.Group == c.Group {
				isKnown = true
				out.record(r)
			}
			return out.err
		})
	})
	if err != nil {
		return err
	}
	if !isKnown {
		_ = out.faults(found)
		return unknownGroup(found, c.Group)
	}
	return out.faults(found)
}

// readable returns a command as it is if it is text, and otherwise in quotes with escapes. It omits
// the carriage return with which the default encoding ends JSON.
func readable(command []byte) string {
	if json.Valid(command) {
		command = bytes.TrimSuffix(command, []byte("\r"))
	}
	isHidden := func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }
	if bytes.ContainsFunc(command, isHidden) {
		return strconv.Quote(string(command))
	}
	return string(command)
}

type verifyCommand struct {
	Dir string `arg:"" help:"Directory of the store. It may be in use, a copy, or corrupted."`
}

func (c *verifyCommand) Run(out *printer) error {
	found, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	out.histories(found.VerifyHistories())
	err = out.faults(found)
	out.verdict(found)
	return err
}
