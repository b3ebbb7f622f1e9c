package syntax

// These characters, called signs, begin the extended forms: the encodings of values that JSON
// cannot express. No sign can begin a JSON value, so an older member fails on them, and no ordinary
// value is mistaken for an extended form.
const (
	SignStructure = '!' // a value's fields, in place of its marshal method's output
	SignScalar    = '#' // a string that is not UTF-8, or a number that is not finite
	SignPointer   = '&' // a pointer to a value that is encoded as null
	SignReference = '*' // the value with the label that follows
	// SignWhole precedes JSON that replaces a top-level protobuf message. No protobuf encoding
	// begins with it, because no message has a field 0.
	SignWhole = 0
)

// A preamble is white space before a state, which records the origin of its group.
const PreambleOld, PreambleNew, PreambleUnknown = "\r\r", "\r\t", "\t\r"
