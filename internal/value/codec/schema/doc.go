// Package schema describes Go types for the codec.
//
// A [Plan] has what encoding/json sees of a type: its fields, its elements and its methods. An
// [Anatomy] has its memory, including the unexported fields. Both are computed once for each type.
// Other packages keep what they find out about a type in a [Cache], so this package needs to know
// none of them. [Check] rejects the types that JSON cannot restore.
package schema
