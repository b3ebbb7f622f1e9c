// Command bolt counts words in a replicated bbolt database. It reads one word from each line of its
// input, and prints the word's new count. A line "?word" prints the count, and changes nothing.
//
//	RAFTACTOR_DIR=/tmp/words/raft go run . -db /tmp/words/words.db
//
// For a group, start each process with its own database, and with RAFTACTOR_ID, RAFTACTOR_FOUNDERS
// and RAFTACTOR_TLS as for examples/kv.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

const timeout = time.Minute

func main() {
	path := flag.String("db", "words.db", "the `file` of the database")
	flag.Parse()
	if err := run(*path); err != nil {
		log.Fatal(err)
	}
}

func run(path string) error {
	options, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	if options.Dir == "" {
		return errors.New("set RAFTACTOR_DIR: the log must live as long as the database")
	}
	words, err := openCounts(path)
	if err != nil {
		return err
	}
	defer func() { words.db.Close() }() // after the member, which may replace it
	member, err := raftactor.OpenMachine(actor.NewActorSystem(), "words", options,
		func() raft.Machine { return words })
	if err != nil {
		return err
	}
	err = answerLines(member.Client())
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return errors.Join(err, member.Err(), member.Close(ctx))
}

func answerLines(client *raft.Client) error {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		count, err := answer(client, lines.Text())
		if errors.Is(err, raft.ErrInvalid) {
			log.Print(err)
			continue
		}
		if err != nil {
			return err
		}
		fmt.Printf("%s\n", count.Data)
	}
	return lines.Err()
}

func answer(client *raft.Client, line string) (raft.Result, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if word, isQuery := strings.CutPrefix(line, "?"); isQuery {
		return client.Query(ctx, []byte(word))
	}
	return client.Propose(ctx, []byte(line))
}
