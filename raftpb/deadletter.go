package raftpb

// Proto.Actor logs dead letters with their contents. The methods below prevent that, because
// commands, queries and results must never appear in log records.

// IgnoreDeadLetterLogging keeps the command out of Proto.Actor's logs.
func (*Propose) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps the result out of Proto.Actor's logs.
func (*Proposed) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps the query out of Proto.Actor's logs.
func (*Query) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps the answer out of Proto.Actor's logs.
func (*Answer) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps the command out of Proto.Actor's logs.
func (*Applied) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps the state out of Proto.Actor's logs.
func (*SnapshotPart) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps probes for members that do not exist out of Proto.Actor's logs.
func (*GetStatus) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps late replies out of Proto.Actor's logs.
func (*Status) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps late replies out of Proto.Actor's logs.
func (*Deletion) IgnoreDeadLetterLogging() {}
