package main

import (
	"errors"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	tea "github.com/charmbracelet/bubbletea"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// A participant is the actor between the screen and the group. It proposes the user's messages, and
// subscribes to those of all users. A restart keeps it, so that it resumes where the screen is.
type participant struct {
	chat *chat
	show func(tea.Msg)
	// shown is the number of the last line on the screen.
	shown int
	// cursor is the screen's position in the chat. It is empty until the room has been shown.
	cursor string
}

// Receive implements [actor.Actor].
func (p *participant) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if p.cursor == "" {
			p.follow(ctx)
		} else {
			p.chat.SubscribeFrom(ctx, p.cursor)
		}
	case message:
		p.chat.Ask(ctx, m, func(number int, err error) { p.show(outcome{number, err}) })
	case *raftactor.Applied[message, int]:
		if m.Err == nil {
			p.showNew([]line{{m.Result, m.Command.Name, m.Command.Text}})
		}
		p.cursor = m.Cursor
	case *raftactor.SubscriptionEnded:
		if errors.Is(m.Err, raft.ErrCompacted) { // this member was away for long
			p.follow(ctx)
		} else {
			p.show(m.Err)
		}
	}
}

// follow shows the lines in the room, and subscribes to the following ones.
func (p *participant) follow(ctx actor.Context) {
	p.cursor = ""
	p.chat.AskRead(ctx, func(r *room, err error) {
		if err == nil {
			p.showNew(r.Lines)
			p.cursor, err = p.chat.Cursor(ctx)
		}
		if err != nil {
			p.show(err)
			return
		}
		p.chat.SubscribeFrom(ctx, p.cursor)
	})
}

// showNew shows the lines that the screen lacks.
func (p *participant) showNew(lines []line) {
	if k := slices.IndexFunc(lines, func(l line) bool { return l.Number > p.shown }); k >= 0 {
		p.show(slices.Clone(lines[k:]))
		p.shown = lines[len(lines)-1].Number
	}
}
