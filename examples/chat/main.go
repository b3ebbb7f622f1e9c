// Command chat is a chat room. Each process is a member of the group that keeps the lines, and all
// of them show the same lines in the same order.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// closeTimeout limits the time for which a leaving member sends its last lines, and the time for
// which it hands over its leadership.
const closeTimeout = 5 * time.Second

func main() {
	o, name, isPipe, err := parse(os.Args[1:])
	exitAfter(err, 2)
	system := newSystem()
	c, err := open(system, o)
	exitAfter(err, 2) // a flag does not fit the others, this machine or the group

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err = run(ctx, system, newScreen(c, name, isPipe))
	stop() // a second Ctrl-C ends the process at once
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	exitAfter(errors.Join(err, c.Close(ctx)), 1)
}

// open starts this process's member of the chat.
func open(system *actor.ActorSystem, o raftactor.Options) (*chat, error) {
	o.Limits.RequestTimeout = 24 * time.Hour // a line waits until there is a majority
	return raftactor.Open(system, "chat", o, say)
}

// exitAfter ends the process if there is an error.
func exitAfter(err error, code int) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "chat:", strings.ReplaceAll(err.Error(), "\n", "; "))
		os.Exit(code)
	}
}

// parse returns the options of the member, the name of its user, and whether a script uses it.
func parse(args []string) (o raftactor.Options, name string, isPipe bool, err error) {
	flags := flag.NewFlagSet("chat", flag.ContinueOnError)
	flags.SetOutput(io.Discard) // main prints the error, in one line
	flags.Uint64Var(&o.ID, "id", 0, "the `number` of this member among the founders")
	flags.StringVar(&o.Founders, "founders", "",
		"all members of a new chat, as `ID=HOST:PORT,...`, the same at every start")
	flags.StringVar(&o.Join, "join", "", "join the chat of the member at `HOST:PORT`")
	flags.StringVar(&o.Address, "address", "", "the `HOST:PORT` of this member, with -join")
	flags.StringVar(&o.Listen, "listen", "", "listen at `HOST:PORT`, if that is not the address")
	flags.StringVar(&o.Dir, "dir", "", "the `directory` of this member's data")
	flags.BoolVar(&o.InMemory, "in-memory", false, "keep the data in memory, instead of in -dir")
	flags.StringVar(&o.TLS, "tls", "", "the certificate: `certs/db1` for certs/db1.crt and .key")
	flags.BoolVar(&o.Insecure, "insecure", false, "no TLS: trust everyone who reaches the port")
	user := cmp.Or(os.Getenv("USER"), os.Getenv("USERNAME"), "anonymous")
	flags.StringVar(&name, "name", user, "your `name`")
	flags.BoolVar(&isPipe, "pipe", false, "for scripts: print INDEX NAME TEXT for each line")
	err = flags.Parse(args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		flags.SetOutput(os.Stdout)
		flags.PrintDefaults()
		os.Exit(0)
	case err == nil && flags.NArg() > 0:
		err = fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	return o, name, isPipe, err
}

// newSystem returns an actor system without a log, which would disturb the terminal.
func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}
