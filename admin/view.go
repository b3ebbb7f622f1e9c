package admin

import (
	"encoding/json"
	"net/http"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
)

// A view is the state of a group at one point in time.
type view struct {
	Group      string          `json:"group"`
	TimeUnixMs int64           `json:"time_unix_ms"`
	Verdict    verdict.Verdict `json:"verdict"`
	Leader     uint64          `json:"leader"` // 0: none
	Self       uint64          `json:"self"`   // the member in this process, or 0
	Members    []memberView    `json:"members"`
	Leaders    []leadership    `json:"leaders"`
}

type memberView struct {
	ID             uint64          `json:"id"`
	IsAnswering    bool            `json:"is_answering"`
	AnsweredUnixMs int64           `json:"answered_unix_ms"` // 0: never
	LeaderView     json.RawMessage `json:"leader_view"`      // a MemberInfo
	Status         json.RawMessage `json:"status"`           // a Status, without members and events
	// CauseOfSilence is the reason why the member does not answer, if it is known. It is a detail.
	CauseOfSilence string `json:"cause_of_silence"`
	AfterRemoval   tally  `json:"after_removal"`
}

// A tally counts the voters of a group. Voters is 0 if no member answers.
type tally struct {
	Voters  int `json:"voters"`
	Working int `json:"working"` // the voters that answer, and count for a quorum
	Spare   int `json:"spare"`   // how many of them the group may lose; negative if it cannot work
}

// A leadership is the period of one leader. It ends when the next one begins.
type leadership struct {
	Leader      uint64 `json:"leader"` // 0: none
	Term        uint64 `json:"term"`   // 0: none
	SinceUnixMs int64  `json:"since_unix_ms"`
}

// A sample is a point in the charts. The latencies come from the leader, or are null.
type sample struct {
	TimeUnixMs       int64         `json:"time_unix_ms"`
	CommitsPerSecond float64       `json:"commits_per_second"`
	Proposals        *raft.Latency `json:"proposals"`
	Syncs            *raft.Latency `json:"syncs"`
}

// A record is a log record of a member.
type record struct {
	Member     uint64 `json:"member"`
	TimeUnixMs int64  `json:"time_unix_ms"`
	Level      string `json:"level"`
	Text       string `json:"text"`
}

// encode returns a message as JSON, with the field names from its .proto file.
func encode(m proto.Message) json.RawMessage {
	if !m.ProtoReflect().IsValid() {
		return nil
	}
	text, err := protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true}.Marshal(m)
	if err != nil {
		return nil // invalid UTF-8
	}
	return text
}

func (h *handler) status(w http.ResponseWriter, r *http.Request) {
	if g := h.find(w, r); g != nil {
		replyJSON(w, g.currentView().get(h.showsDetails(r, g.group.Name())))
	}
}

func replyJSON[T any](w http.ResponseWriter, value T) {
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(append(marshal(value), '\n')) // an error means that the client has left
}
