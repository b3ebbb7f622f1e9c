// Package show converts the default encoding into plain JSON, for an operator's tool that lacks the
// program's types. The bytes suffice, because each extended form begins with a sign.
//
// # Known gaps
//
//   - It takes the few protobuf messages for JSON whose bytes are valid JSON, such as one with only
//     the number 49 in field 7. It also shows the three bytes whose base64 is +Inf as infinity.
package show
