package node

func (n *Node) restored(index Index, bytes int64) {
	if index == n.snapshots.restoring {
		n.snapshots.restoring, n.snapshots.stateBytes = 0, bytes
		n.machine.advance(index) // the state machine has applied or replaced all earlier entries
	}
}

// startSnapshot offers a member the snapshot, if the member is responsive.
func (n *Node) startSnapshot(p *progress) {
	if !p.recentlyActive || !n.isActive(p) {
		p.enter(probing, p.next)
		p.paused = true
		return
	}
	meta := n.log.Snapshot()
	p.enter(snapshotting, p.next)
	p.snapshot = meta.Index
	n.emit(SendSnapshot{
		To:      p.id,
		Message: n.out.stored(InstallSnapshot{Header: n.header(p.id, p.incarnation), Meta: meta}),
	})
}

func (n *Node) snapshotProgressed(id ID) {
	if p := n.leaderState.progress(id); p != nil && p.state == snapshotting {
		n.recordProgress(p)
	}
}

// snapshotSent resumes replication after the snapshot's last entry, or after match if the transfer
// failed. It starts with a probe, since the member's reply may be lost.
func (n *Node) snapshotSent(id ID, ok bool) {
	p := n.leaderState.progress(id)
	if p == nil || p.state != snapshotting {
		return
	}
	var next Index
	if ok {
		next = p.snapshot + 1
	} else {
		p.snapshot = 0
		n.recordLoss(p)
	}
	p.enter(probing, next)
	p.paused = true
}

// answerIfCovered replies to the offer of a snapshot that this member does not need, because its
// log already contains the snapshot's last entry. It reports whether it has replied.
func (n *Node) answerIfCovered(m *InstallSnapshot) bool {
	if m.Meta.Index > n.commit {
		term, ok := n.term(m.Meta.Index)
		if !ok || term != m.Meta.Term {
			return false
		}
		n.commit = m.Meta.Index
	}
	n.replyInstalled(m)
	return true
}

func (n *Node) replyInstalled(m *InstallSnapshot) {
	n.sendAfterSync(InstallSnapshotReply{Header: n.replyTo(m), Match: n.commit})
}

// snapshotReceived installs a snapshot. The snapshot contains only committed entries, so its sender
// need not be the leader any more. If the log contains its last entry, the log keeps the entries
// after it (§5.3).
func (n *Node) snapshotReceived(m *InstallSnapshot, handle any) {
	if detail := validateMessage(m); detail != "" {
		n.reportViolation(m, MalformedMessage, "%s", detail)
		return
	}
	if n.isSuperseded() || n.conflictsWithLeader(m) || n.isContradicted() {
		return
	}
	if m.Term > n.hardState.Term {
		n.becomeFollower(m.Term, m.From)
	}
	if n.role == Leader || n.answerIfCovered(m) {
		return
	}
	meta := m.Meta
	meta.Handle = handle
	n.install(meta)
	n.replyInstalled(m)
}

func (n *Node) install(meta SnapshotMeta) {
	if !n.wrote("a snapshot", n.log.Install(meta)) {
		return
	}
	n.disk.truncate(meta.Index)
	n.disk.durable = meta.Index // the snapshot is durable
	n.commit, n.applied, n.appliedTime = meta.Index, meta.Index, meta.Time
	n.time = max(n.time, meta.Time)
	n.readingForApply = false
	n.snapshots = snapshots{index: meta.Index, lastAttempt: meta.Index, restoring: meta.Index}
	n.updateMembership()
}
