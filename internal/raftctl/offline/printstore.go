package offline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/persist"
)

// printParts prints one line for each part of a store. Its first word is the kind of the part.
func printParts(out *print.Printer, i *persist.Inspection) {
	cluster := "none"
	if i.Cluster != "" {
		cluster = fmt.Sprintf("%q", i.Cluster)
	}
	out.Line("store %016x cluster=%s", i.StoreID, cluster)
	var lines [][]string
	for _, g := range i.Segments {
		state := fmt.Sprintf("batches=%d-%d", g.First, g.Last)
		switch {
		case g.Unused:
			state = "unused"
		case g.Last == 0:
			state = "batches=none"
		}
		lines = append(lines, []string{
			"segment", g.File, state, fmt.Sprintf("used=%d", g.Used),
			fmt.Sprintf("size=%d", g.Bytes), "boot=" + cmp.Or(g.BootID, "none"),
		})
	}
	out.Table(lines)
	lines = nil
	for _, m := range i.Members {
		entries := fmt.Sprintf("entries=%d-%d", m.First, m.Last)
		if m.First > m.Last {
			entries = fmt.Sprintf("entries=none-after-%d", m.Last)
		}
		snapshot := "snapshot=none"
		if m.Snapshot > 0 {
			snapshot = fmt.Sprintf("snapshot=%d", m.Snapshot)
		}
		lines = append(lines, []string{
			"member", m.String(), fmt.Sprintf("incarnation=%016x", uint64(m.Incarnation)),
			fmt.Sprintf("term=%d", m.Term), fmt.Sprintf("vote=%d", m.Vote), entries,
			fmt.Sprintf("commit=%d", m.Commit), snapshot, fmt.Sprintf("bytes=%d", m.Bytes),
			fmt.Sprintf("lastTerm=%d", m.LastTerm), // a search for "term=" must not find it
		})
	}
	out.Table(lines)
	lines = nil
	for _, f := range i.Snapshots {
		member := "member=none"
		if f.Member != nil {
			member = "member=" + f.Member.String()
		}
		line := []string{"snapshot", f.File, fmt.Sprintf("size=%d", f.Bytes), member}
		if f.Compressed {
			line = append(line, "compressed")
		}
		lines = append(lines, line)
	}
	out.Table(lines)
}

func printRecord(out *print.Printer, r *persist.RecordInfo) {
	member := "-"
	switch {
	case r.Member.Group != "":
		member = r.Member.String()
	case r.Incarnation != 0:
		member = fmt.Sprintf("?/%016x", uint64(r.Incarnation))
	}
	line := fmt.Sprintf("%s offset=%-9d batch=%-7d %-10s %-14s index=%-7d term=%-5d bytes=%-6d %s",
		r.File, r.Offset, r.Sequence, r.Kind, member, r.Index, r.Term, r.Bytes, r.Detail)
	out.Line("%s", strings.TrimRight(line, " "))
}

// printHistories prints one line for each history, and for each of its damaged files. That damage
// does not fail the command, because the store needs no repair.
func printHistories(out *print.Printer, all []persist.HistoryInfo) {
	var lines [][]string
	for _, h := range all {
		lines = append(lines, []string{
			"history", h.Member.String(), fmt.Sprintf("commands=%d-%d", h.First, h.Last),
			fmt.Sprintf("holes=%d", h.Holes), fmt.Sprintf("files=%d", h.Files),
			fmt.Sprintf("size=%d", h.Bytes),
		})
	}
	out.Table(lines)
	for _, h := range all {
		for _, file := range h.Damaged {
			out.Line("hole: %s of %v is corrupted; it needs no repair: subscribers get its "+
				"commands from other members", file, h.Member)
		}
	}
}

// printFaults prints a torn tail and all damage. It returns print.ErrReported if there is damage.
func printFaults(out *print.Printer, i *persist.Inspection) error {
	if t := i.Tail; t != nil {
		reason := "torn by a power loss"
		if t.SameBoot {
			reason = "being written, or cut off by a kill or a failed write"
		}
		out.Line("tail: %s offset=%d bytes=%d batch=%d: %s; the next start drops it",
			t.File, t.Offset, t.Bytes, t.Sequence, reason)
	}
	for _, d := range i.Damage {
		out.Line("damaged: %s offset=%d: %s; affected members: %s", d.File, d.Offset, d.Detail,
			cmp.Or(names(d.Members), "unknown"))
	}
	for _, err := range i.Unreadable {
		out.Line("unreadable: %v", err)
	}
	if !i.OK() {
		return print.ErrReported
	}
	return nil
}

func names(members []persist.MemberName) string {
	list := make([]string, len(members))
	for i, m := range members {
		list[i] = m.String()
	}
	return strings.Join(list, ", ")
}

// printVerdict prints the last line of "wal verify".
func printVerdict(out *print.Printer, i *persist.Inspection) {
	counts := strings.Join([]string{
		print.Count(len(i.Segments), "segment"), print.Count(i.Batches, "batch"),
		print.Count(i.Records, "record"),
		print.Count(len(i.Members), "member"), print.Count(len(i.Snapshots), "snapshot"),
	}, ", ")
	isPlain := func(f persist.SnapshotInfo) bool { return !f.Compressed }
	if compressed := slices.DeleteFunc(slices.Clone(i.Snapshots), isPlain); len(compressed) > 0 {
		counts += fmt.Sprintf(" (%d compressed)", len(compressed))
	}
	if i.OK() {
		out.Line("sound: %s", counts)
		return
	}
	out.Line("not sound: %s, %s; the rest has %s. If its process is running, back up its groups "+
		"before you stop it. If no working quorum has its data, run: raftctl recover %s --all "+
		"--into NEW-DIR. Otherwise, run: raftctl wal repair %[4]s",
		print.Count(len(i.Damage), "corrupted place"),
		print.Count(len(i.Unreadable), "unreadable place"),
		counts, i.Dir)
}
