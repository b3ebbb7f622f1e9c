// Package paging carries an answer of any size through queries, whose replies are limited. The
// reply to the query is the first page. The others are a stream, as package stream describes it,
// from the member that has sent the first one.
//
// A page begins with a tag that no encoded state has, because a member of release 0.2 answers each
// query with its whole state. Numbers have 8 bytes, big-endian.
//
//	page                    tag, kind (1 byte), transfer, data
//	request of a page       tag, 'p', transfer, offset, bytes, offset up to which the reader is done
//	the same in 0.3, 0.4    tag, 'p', transfer, number of the page
//	end of a transfer       tag, 'p', transfer
//
// Other requests begin with the tag and another letter.
//
// Releases 0.3 and 0.4 send pages of 1 MiB, one at a time, but accept any size. So a smaller first
// page shows a reader that the member knows the other requests.
package paging
