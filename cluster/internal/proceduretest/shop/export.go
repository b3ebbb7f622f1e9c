package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"strings"
)

// exportFile stands in for the subscriber's database, so it outlasts a restart.
const exportFile = "export"

// A row is an entry that the subscriber has received, with the cursor after it, if there is one.
type row struct{ key, entry, cursor string }

// export appends a row. It needs no fsync, because no host loses its power.
func export(r row) {
	file, err := os.OpenFile(exportFile, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err == nil {
		_, err = fmt.Fprintln(file, r.key, r.entry, r.cursor)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		log.Fatal(err)
	}
}

// exported returns all complete rows, in order.
func exported() (rows []row, _ error) {
	text, err := os.ReadFile(exportFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for line := range strings.Lines(string(text)) {
		if line, isComplete := strings.CutSuffix(line, "\n"); isComplete {
			fields := strings.Split(line, " ")
			rows = append(rows, row{fields[0], fields[1], fields[2]})
		}
	}
	return rows, err
}

// seen returns the exported entries of a key, a line each.
func seen(key string) (string, error) {
	rows, err := exported()
	var entries []string
	for _, r := range rows {
		if r.key == key {
			entries = append(entries, r.entry)
		}
	}
	return strings.Join(entries, "\n"), err
}
