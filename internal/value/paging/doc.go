// Package paging carries an answer of any size through queries, whose replies are limited.
//
// A page begins with a tag that no encoded state has, because a member of release 0.2 answers each
// query with its whole state. Numbers are big-endian.
//
//	page               tag, kind (1 byte), transfer (8 bytes), data
//	request of a page  tag, 'p', transfer (8 bytes), number of the page (8 bytes)
//
// Other requests begin with the tag and another letter. Only the member that has begun a transfer
// has its pages.
package paging
