// Package changetest tests the table "Safe changes" in docs/programming/deploying.md.
//
// Each row for values is a promise. Its test has an old and a new program that differ only as the
// row says, and deploys them in fake time: a canary that leads, its rollback, and a full upgrade.
// The rows about groups need the operator's scripts, so package proceduretest has their tests.
package changetest
