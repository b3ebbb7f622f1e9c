package raftactor

import (
	"errors"
	"slices"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/value/codec"
)

// checkApply returns errors if apply is nil, or if members cannot work with its types.
func checkApply[S, C, R any](o Options, apply func(*S, C) (R, error)) error {
	_, err := o.TimeZones.parse()
	if apply == nil {
		err = errors.Join(err, errors.New("apply is nil"))
	}
	if o.Strict {
		err = errors.Join(err, checkAlarmer[S, C]())
	}
	if err = errors.Join(err, checkMeta[C]()); o.Codec != nil {
		return err
	}
	_, commandFault := checkCommandType[C]()
	return errors.Join(err, codec.Check[S]("state"), commandFault, codec.Check[R]("result"))
}

// logRisks logs what may surprise a program with these types later.
func logRisks[S, C, R any](logger hclog.Logger, own Codec) {
	if err := checkAlarmer[S, C](); err != nil {
		logger.Warn("the state gets no alarms", "error", err)
	}
	if own != nil {
		return
	}
	ofCommand, _ := checkCommandType[C]()
	all := slices.Concat(codec.Warnings[S]("state"), ofCommand, codec.Warnings[R]("result"))
	for _, risk := range all {
		logger.Warn("a type has a risk", "risk", risk)
	}
}

func checkCommandType[C any]() (warnings []string, err error) {
	command := new(C)
	if w, ok := any(command).(wrapper); ok && w.unwrap(command) != any(command) {
		return w.checkCommand()
	}
	return codec.Warnings[C]("command"), codec.Check[C]("command")
}
