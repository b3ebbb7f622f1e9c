package grains

import (
	"fmt"

	"github.com/alecthomas/kong"

	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/wire/grainadmin"
)

// grainsFlags contains the flags that all commands for durable grains share.
type grainsFlags struct {
	dial.Connection `embed:""`
	JSON            bool `help:"Print a line of JSON for each grain and each message."`
}

func (f grainsFlags) use(out *print.Printer, do func(*partitions, grainPrinter) error) error {
	return f.Connect(func(p *dial.Processes) error {
		found, err := findPartitions(out, p)
		if err != nil {
			return err
		}
		return do(found, grainPrinter{out, f.JSON})
	})
}

// oneGrain has the arguments that name a grain.
type oneGrain struct {
	Kind     string `arg:"" help:"Kind of the grain."`
	Identity string `arg:"" help:"Its identity."`
}

// List is the command "grains list".
type List struct {
	Kind        string `arg:"" help:"Kind of the grains."`
	pageFlags   `embed:""`
	grainsFlags `embed:""`
}

// Run executes the command. The parser calls it.
func (c *List) Run(out *print.Printer) error {
	return c.use(out, func(p *partitions, out grainPrinter) error {
		i := grainadmin.Inspection{Subject: grainadmin.Grains, Kind: c.Kind}
		return out.list(p, i, c.pageFlags)
	})
}

// Broken is the command "grains broken".
type Broken struct {
	pageFlags   `embed:""`
	grainsFlags `embed:""`
}

// Run executes the command. The parser calls it.
func (c *Broken) Run(out *print.Printer) error {
	return c.use(out, func(p *partitions, out grainPrinter) error {
		return out.list(p, grainadmin.Inspection{Subject: grainadmin.BrokenGrains}, c.pageFlags)
	})
}

// Messages is the command "grains messages".
type Messages struct {
	Kind        string `arg:"" optional:"" help:"Only those for the grains of this kind."`
	Failing     bool   `help:"Only those that have failed, or hang."`
	pageFlags   `embed:""`
	grainsFlags `embed:""`
}

// Run executes the command. The parser calls it.
func (c *Messages) Run(out *print.Printer) error {
	i := grainadmin.Inspection{Subject: grainadmin.Messages, Kind: c.Kind, OnlyFailing: c.Failing}
	return c.use(out, func(p *partitions, out grainPrinter) error {
		return out.list(p, i, c.pageFlags)
	})
}

// Show is the command "grains show".
type Show struct {
	oneGrain    `embed:""`
	pageFlags   `embed:""`
	grainsFlags `embed:""`
}

// Run executes the command. The parser calls it.
func (c *Show) Run(out *print.Printer) error {
	return c.use(out, func(p *partitions, out grainPrinter) error {
		i := grainadmin.Inspection{Subject: grainadmin.State, Kind: c.Kind, Identity: &c.Identity}
		if c.After == "" {
			report, err := p.inspect(p.ofGrain(c.Identity), i)
			if err != nil {
				return err
			}
			out.report(report)
		}
		i.Subject = grainadmin.Messages
		return out.list(p, i, c.pageFlags)
	})
}

// ChangeGrain changes one grain. The name of the subcommand selects the action.
type ChangeGrain struct {
	oneGrain    `embed:""`
	Yes         bool `help:"Make the change. Without it, the command only describes it."`
	grainsFlags `embed:""`
}

// Help implements [kong.HelpProvider].
func (*ChangeGrain) Help() string {
	return "A turn that runs or hangs has no effect. Messages that wait for the grain stay, and " +
		"start it again."
}

// Run executes the command. The parser calls it.
func (c *ChangeGrain) Run(out *print.Printer, command *kong.Context) error {
	action := grainadmin.Action(command.Selected().Name)
	return c.use(out, func(p *partitions, out grainPrinter) error {
		partition := p.ofGrain(c.Identity)
		if !c.Yes {
			report, err := p.inspect(partition, grainadmin.Inspection{
				Subject: grainadmin.State, Kind: c.Kind, Identity: &c.Identity,
			})
			return out.plan(report, err, actionWords[action].plan)
		}
		report, err := p.change(partition,
			grainadmin.Change{Action: action, Kind: c.Kind, Identity: c.Identity})
		return out.outcome(report, err, actionWords[action].outcome)
	})
}

// ChangeMessage changes one message. The name of the subcommand selects the action.
type ChangeMessage struct {
	ID          string `arg:"" help:"ID of the message, from 'grains messages' or the status."`
	Yes         bool   `help:"Make the change. Without it, the command only describes it."`
	grainsFlags `embed:""`
}

// actionWords contains the text for each action: plan for a dry run, and outcome for after the
// change.
var actionWords = map[grainadmin.Action]struct{ plan, outcome string }{
	grainadmin.Restart: {
		"give up its turn and keep its state", "The grain starts again with its next message.",
	},
	grainadmin.Delete: {
		"delete its state and its reminders", "The grain's state and reminders are deleted.",
	},
	grainadmin.Retry: {"run it again now", "The message runs again."},
	grainadmin.Skip: {
		"drop it, but keep any later ticks", "The message is dropped. Any later ticks stay.",
	},
	grainadmin.Drop: {
		"drop it with any later ticks", "The message is dropped, with any later ticks.",
	},
}

// Run executes the command. The parser calls it.
func (c *ChangeMessage) Run(out *print.Printer, command *kong.Context) error {
	action := grainadmin.Action(command.Selected().Name)
	return c.use(out, func(p *partitions, out grainPrinter) error {
		partition, _, ok := p.cutPartition(c.ID)
		if !ok {
			return fmt.Errorf("the ID is %.80q, want one from raftctl grains messages", c.ID)
		}
		if !c.Yes {
			report, err := p.inspect(partition,
				grainadmin.Inspection{Subject: grainadmin.OneMessage, ID: c.ID})
			return out.plan(report, err, actionWords[action].plan)
		}
		report, err := p.change(partition, grainadmin.Change{Action: action, ID: c.ID})
		return out.outcome(report, err, actionWords[action].outcome)
	})
}
