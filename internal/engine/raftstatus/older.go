package raftstatus

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"example.com/raftactor/raftpb"
)

// Older releases report some facts of a status only within texts for people. This file derives
// these facts from a status without the fields, as package rafterr does for errors.

// ImportConsentText is the prefix of the problem by which an initial member without data reports
// that it is ready to receive imported data. Release 0.4 searches for this text.
const ImportConsentText = "this founder has no data, and is ready for the import"

// ConsentsToImport reports whether the member with status s is waiting for its group to be
// bootstrapped from imported data. s may be nil. Release 0.4 reports that only in a problem's text.
func ConsentsToImport(s *raftpb.Status) bool {
	return slices.ContainsFunc(s.GetProblems(), func(p *raftpb.Problem) bool {
		return p.AwaitedImport != nil ||
			p.Kind == raftpb.Problem_FOUNDING && strings.HasPrefix(p.Detail, ImportConsentText)
	})
}

// LeaderChangeOf returns the change of the leader that an event reports, or nil. Releases 0.2 to
// 0.4 have only the text.
func LeaderChangeOf(e *raftpb.Event) *raftpb.Event_LeaderChange {
	if e.LeaderChange != nil {
		return e.LeaderChange
	}
	change := &raftpb.Event_LeaderChange{}
	_, err := fmt.Sscanf(e.Text, "leader changed leader=%d term=%d", &change.Leader, &change.Term)
	if err != nil {
		return nil
	}
	return change
}

var (
	damagedSnapshot = regexp.MustCompile(`^the snapshot at \d+ is damaged`)
	unusableTLS     = regexp.MustCompile(`^cannot reload the TLS|^the TLS cert.* has expired`)
)

// PreventsStart reports whether the problem p would keep a member from starting again. Releases up
// to 0.5 report that only in the text. checksTLS is false for those releases, because their
// processes do not check the TLS files in a drain.
func PreventsStart(p *raftpb.Problem, checksTLS bool) bool {
	isRenamed := strings.Contains(p.Detail, "but the certificate is for system")
	return p.PreventsStart || damagedSnapshot.MatchString(p.Detail) ||
		!checksTLS && !isRenamed && unusableTLS.MatchString(p.Detail)
}
