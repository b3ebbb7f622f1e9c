package raftactor

import (
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"time"

	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/internal/value"
	"example.com/raftactor/internal/value/codec/schema"
	"example.com/raftactor/internal/wire/session"
)

// ReadBackup returns the state in the backup of a [Value], which "raftctl backup" or the status
// page has written. It needs no running group. The [Meta] has the index of the last entry that the
// state includes, the time of that entry, and the group's version there.
//
// Pass the options of the members, of which only Codec and TimeZones matter. ReadBackup verifies
// the whole file first. It unpacks a file in gzip format in the temporary directory. A field that S
// lacks is an error unless it is zero, so that the state is never incomplete.
func ReadBackup[S any](file string, o Options) (*S, Meta, error) {
	state := new(S)
	meta, err := readBackup(file, o, state)
	if err != nil {
		return nil, Meta{}, fmt.Errorf("raftactor: reading the backup %s: %w", file, err)
	}
	return state, meta, nil
}

func readBackup(file string, o Options, state any) (Meta, error) {
	zones, err := o.TimeZones.parse()
	if err == nil && o.Codec == nil {
		err = schema.Check(reflect.TypeOf(state).Elem(), "state")
	}
	if err != nil {
		return Meta{}, err
	}
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return Meta{}, errors.New("it is a directory: name a file in it, such as GROUP.backup")
	}
	backup, err := rescue.OpenBackup(file, os.TempDir())
	if err != nil {
		return Meta{}, err
	}
	defer backup.Close()
	data := io.NewSectionReader(backup, 0, backup.Size())
	if err := session.SkipHeader(data); err != nil {
		return Meta{}, err
	}
	if err := value.DecodeBackup(data, state, o.Codec, zones); err != nil {
		return Meta{}, fmt.Errorf("want the state's type and the Codec of the group %q: %w",
			backup.Group, err)
	}
	return Meta{
		Index: uint64(backup.Meta.Index), Time: time.Unix(0, backup.Meta.Time).UTC(),
		Version: backup.Meta.Configuration.Version,
	}, nil
}
