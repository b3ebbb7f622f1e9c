package raftpb

// Proto.Actor logs dead letters with their contents. Commands, queries and results must not be in
// the log.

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

// IgnoreDeadLetterLogging keeps the search for members out of Proto.Actor's logs.
func (*GetStatus) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps late replies out of Proto.Actor's logs.
func (*Status) IgnoreDeadLetterLogging() {}

// IgnoreDeadLetterLogging keeps late replies out of Proto.Actor's logs.
func (*Deletion) IgnoreDeadLetterLogging() {}
