package value

import (
	"errors"
	"fmt"
	"reflect"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/result"
)

// encodeResult encodes what the apply function has returned, and releases the cell.
func (e *Encoding) encodeResult(r *Cell, refusal error) []byte {
	if refusal != nil {
		r.Release()
		return result.EncodeError(refusal)
	}
	whole, err := e.marshalResult(r.target(e))
	if err != nil { // the command was applied, and the members must not fail
		v := reflect.ValueOf(r.Pointer).Elem().Interface()
		return result.EncodeError(fmt.Errorf("the result cannot be encoded as %T", v))
	}
	r.Release()
	return whole
}

// encodeAnswer differs from encodeResult in naming the value that cannot be encoded. The text of a
// command's result must be the same in all releases, because members compare it.
func (e *Encoding) encodeAnswer(answer any, refusal error) []byte {
	if refusal != nil {
		return result.EncodeError(refusal)
	}
	whole, err := e.marshalResult(answer)
	if err != nil {
		return result.EncodeError(err)
	}
	return whole
}

func (e *Encoding) marshalResult(v any) ([]byte, error) {
	if e.own != nil {
		encoded, err := e.own.Marshal(v)
		return result.EncodeValue(encoded), err
	}
	return codec.MarshalAfter([]byte{result.KindValue}, v)
}

// replyOf returns an encoded result in the form of a member's reply.
func replyOf(whole []byte) raft.Result {
	data, detail := result.Split(whole)
	return raft.Result{Data: data, Detail: detail}
}

// Refusal returns the text of the error that the program's function has returned, if there is one.
func Refusal(reply raft.Result) (reason string, isRefused bool) {
	if len(reply.Data) == 0 || reply.Data[0] != result.KindError {
		return "", false
	}
	return string(reply.Data[1:]), true
}

var errForeignResult = errors.New("it is not that of a value: the members run another program")

// DecodeResult decodes a reply that is no [Refusal]. The command may have had its effect even if
// that fails.
func (e *Encoding) DecodeResult(reply raft.Result, into *Cell) error {
	err := errForeignResult
	if len(reply.Data) > 0 && reply.Data[0] == result.KindValue {
		err = e.unmarshal(reply.Data[1:], into.target(e), lenient)
	}
	if err != nil {
		return fmt.Errorf("raftactor: decoding a result: %w: %w", raft.ErrUnknown, err)
	}
	return nil
}
