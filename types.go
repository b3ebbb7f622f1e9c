package raftactor

import (
	"errors"
	"slices"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/codec"
)

// checkApply returns errors if apply is nil, or if members cannot work with its types.
func checkApply[S, C, R any](own Codec, apply func(*S, C) (R, error)) (err error) {
	if apply == nil {
		err = errors.New("apply is nil")
	}
	if err = errors.Join(err, checkMeta[C](), checkAlarmer[S, C]()); own != nil {
		return err
	}
	_, commandFault := checkCommandType[C]()
	return errors.Join(err, codec.Check[S]("state"), commandFault, codec.Check[R]("result"))
}

// logRisks logs which values of the types the default codec may reject later.
func logRisks[S, C, R any](logger hclog.Logger, own Codec) {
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
