package raftstatus

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"example.com/raftactor/node"
)

// PublicGroupID returns the id of a group in the form of Status.GroupId.
func PublicGroupID(group node.GroupID) uint64 {
	hash := sha256.Sum256(fmt.Append(nil, group))
	return binary.BigEndian.Uint64(hash[:]) | 1
}
